package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.MissingSegmentException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.wire.AbortedRanges;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.ConsumeReplyEncoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Serves consumer reads, parking each until the high watermark passes its offset or its wait expires. Owned by the
 * progress stage.
 *
 * <p>The high watermark is sampled before the log is read and bounds the read. An offset between the high watermark and
 * the log end is not an error; the request waits. A read that is due while its connection is not writable waits for
 * that connection, and reads the log only afterwards. A read whose records are not in memory waits for a {@link
 * ColdRead load}, and is then checked again like a new one.
 *
 * <p>A parked read is tried again only when its partition changes or its own wait ends, so quiet partitions cost
 * nothing in between. A wait ends up to a quarter early, so that the lane wakes once for many of them.
 *
 * <p>A follower serves the reads that allow it, while {@link FollowerReads} permits. It replies NOT_LEADER to any
 * offset or epoch that it cannot serve, so that only a leader ends a consumer's position. A leader that {@link
 * PartitionLeader#mayBeStale may be stale} does so only for an offset below its log start. It replies
 * NOT_ENOUGH_REPLICAS, which clients retry, to a position that its log does not reach.
 */
public final class ConsumeService {
    public static final int WAIT_MAX_MS = 60_000;

    /** Caps the requested size. A larger first batch is still returned whole. */
    public static final int REPLY_BYTES_MAX = 8 * 1024 * 1024;

    private static final long MILLISECOND_NS = 1_000_000L;
    /** Limits how early a wait ends, so that long waits do not all end in one burst. */
    private static final long EARLY_MAX_NS = 100 * MILLISECOND_NS;

    /** In place of the time, for a pass that tries all reads of a partition and lets none expire. */
    private static final long CHANGED = Long.MIN_VALUE;

    /** A read may wait this long for a load, however short its own wait. The load continues after an empty reply. */
    private static final long LOAD_WAIT_NS = 1000 * MILLISECOND_NS;

    private static final int ANY_EPOCH = -1;
    private static final int POOL_MAX = 8 * 1024;

    private final PartitionMap<ServedPartition> partitions;
    private final PartitionFaults faults;
    private final CorruptionCheck corruption;
    private final LoadScheduler loads;
    private final int parkedMax;
    private final CommittedReads committed = new CommittedReads();
    private final AbortedRanges noneAborted = new AbortedRanges();
    private final MessageWriter writer = new MessageWriter();
    private final LogSlice[] slices = {new LogSlice()};
    private final LogSlice ahead = new LogSlice();
    private final SliceHeaders headers = new SliceHeaders();
    private final ParkedPartitions withParked = new ParkedPartitions();
    private final ArrayList<ServedPartition> moved = new ArrayList<>();
    private final ArrayDeque<ParkedConsume> pool = new ArrayDeque<>();
    private final Map<Requester, ArrayDeque<ParkedConsume>> blocked = new LinkedHashMap<>();
    private final ArrayDeque<Requester> writable = new ArrayDeque<>();
    private int parkedCount;

    /** Reads that would exceed {@code parkedMax} are rejected with BACK_PRESSURE. */
    public ConsumeService(
            PartitionMap<ServedPartition> partitions, PartitionFaults faults, LoadScheduler loads, int parkedMax) {
        this.loads = loads;
        this.partitions = partitions;
        this.faults = faults;
        this.corruption = new CorruptionCheck(faults);
        this.parkedMax = parkedMax;
    }

    public void onRequest(Requester requester, ConsumeRequestDecoder request, long nowNs) {
        ParkedConsume consume = pool.isEmpty() ? new ParkedConsume() : pool.removeLast();
        int waitMs = Math.min(Math.max(0, request.maxWaitMs()), WAIT_MAX_MS);
        consume.requester = requester;
        consume.correlationId = request.correlationId();
        consume.leaderEpoch = request.leaderEpoch();
        consume.fetchOffset = request.fetchOffset();
        consume.lastFetchedEpoch = request.lastFetchedEpoch();
        consume.maxBytes = Math.min(Math.max(1, request.maxBytes()), REPLY_BYTES_MAX);
        boolean isInProcess = requester.connection().isInProcess();
        consume.omitsRecords = isInProcess && request.maxBytes() == Schema.NO_RECORDS;
        consume.kafkaMode = isInProcess ? Math.min(0, request.maxWaitMs()) : 0;
        consume.allowsFollower = request.allowFollower() == 1;
        consume.readsCommitted = request.readsCommitted() == 1;
        consume.awaitsConfirmation = false;
        ServedPartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        long waitMaxNs = partition == null || partition.leader() != null ? Long.MAX_VALUE : FollowerReads.WAIT_MAX_NS;
        consume.waitEndNs = waitEndNs(nowNs, Math.min(waitMs * MILLISECOND_NS, waitMaxNs));
        consume.deadlineNs = consume.waitEndNs;
        if (partition == null) {
            replyEmpty(consume, requester, null, ErrorCode.UNKNOWN_TOPIC);
            release(consume);
        } else if (tryReply(consume, requester, partition, waitMs == 0)) {
            release(consume);
        } else {
            String rejection = parkedCount >= parkedMax
                    ? "too many reads wait on this lane of the broker: max=" + parkedMax + "; retry, or raise lanes"
                    : requester.rejectWait();
            if (rejection == null) {
                park(consume, partition);
                parkedCount++;
                requester.onReadParked();
            } else {
                replyEmpty(consume, requester, partition, ErrorCode.BACK_PRESSURE, rejection);
                release(consume);
            }
        }
    }

    private static long waitEndNs(long nowNs, long waitNs) {
        long stepNs = Long.highestOneBit(Math.min(waitNs / 4, EARLY_MAX_NS) + 1);
        return nowNs + waitNs - Math.floorMod(nowNs + waitNs, stepNs);
    }

    /** Returns whether the next {@link #serve} has reads that wait for this connection. */
    public boolean onWritable(Requester requester) {
        return blocked.containsKey(requester) && writable.add(requester);
    }

    /** Marks the partition's parked reads for the next {@link #serve}. */
    public void onHighWatermark(ServedPartition partition) {
        if (!partition.parked.isEmpty() && !partition.listedMoved) {
            moved.add(partition);
            partition.listedMoved = true;
        }
    }

    public void onRoleChanged(ServedPartition partition) {
        onHighWatermark(partition);
    }

    /** Completes parked reads of the partitions that changed, and returns the number of replies. */
    public int serve() {
        int replies = 0;
        while (!writable.isEmpty()) {
            replies += completeBlocked(writable.removeFirst());
        }
        for (int i = 0; i < moved.size(); i++) {
            ServedPartition partition = moved.get(i);
            partition.listedMoved = false;
            replies += completeParked(partition, CHANGED);
        }
        moved.clear();
        return replies;
    }

    /** Completes expired reads and returns the number of replies. */
    public int onTime(long nowNs) {
        int replies = 0;
        while (withParked.dueNs() <= nowNs) {
            ServedPartition partition = withParked.get(0);
            replies += completeParked(partition, nowNs);
            withParked.removeFirst();
            for (int i = 0; i < partition.parked.size(); i++) {
                withParked.add(partition, Math.max(nowNs + 1, partition.parked.get(i).deadlineNs));
            }
            if (partition.parked.isEmpty()) {
                partition.parked.trimToSize();
            }
        }
        return replies;
    }

    /** Returns a time no later than the next expiry, or {@link Long#MAX_VALUE}. */
    public long deadlineNs() {
        return withParked.dueNs();
    }

    public void onClosed(Requester requester) {
        ArrayDeque<ParkedConsume> waiting = blocked.remove(requester);
        while (waiting != null && !waiting.isEmpty()) {
            unpark(waiting.removeFirst(), requester);
        }
        for (int i = 0; i < withParked.size(); i++) {
            ArrayList<ParkedConsume> parked = withParked.get(i).parked;
            int kept = 0;
            for (int k = 0; k < parked.size(); k++) {
                ParkedConsume consume = parked.get(k);
                if (consume.requester == requester) {
                    unpark(consume, requester);
                } else {
                    parked.set(kept++, consume);
                }
            }
            parked.subList(kept, parked.size()).clear();
        }
    }

    /** Also restores a consistent state after another method has thrown. */
    public void failAll(ErrorCode code) {
        for (ArrayDeque<ParkedConsume> waiting : List.copyOf(blocked.values())) {
            while (!waiting.isEmpty()) {
                fail(waiting.removeFirst(), code);
            }
        }
        blocked.clear();
        for (int i = 0; i < withParked.size(); i++) {
            ServedPartition partition = withParked.get(i);
            for (int k = 0; k < partition.parked.size(); k++) {
                fail(partition.parked.get(k), code);
            }
            partition.parked.clear();
        }
        for (int i = 0; i < moved.size(); i++) {
            moved.get(i).listedMoved = false;
        }
        withParked.clear();
        moved.clear();
        parkedCount = 0;
    }

    private void fail(ParkedConsume consume, ErrorCode code) {
        Requester requester = consume.requester;
        if (requester != null) {
            replyEmpty(consume, requester, null, code);
            unpark(consume, requester);
        }
    }

    public void reject(Requester requester, long correlationId, ErrorCode code) {
        ParkedConsume consume = new ParkedConsume();
        consume.correlationId = correlationId;
        replyEmpty(consume, requester, null, code);
    }

    private void park(ParkedConsume consume, ServedPartition partition) {
        withParked.add(partition, consume.deadlineNs);
        partition.parked.add(consume);
    }

    /** A read that has expired meanwhile and has no records is parked again, and ends with the next timer. */
    private int completeBlocked(Requester requester) {
        ArrayDeque<ParkedConsume> waiting = blocked.get(requester);
        int replies = 0;
        while (waiting != null && !waiting.isEmpty() && requester.hasRoom()) {
            ParkedConsume consume = waiting.removeFirst();
            ServedPartition partition = Objects.requireNonNull(consume.partition);
            if (partitions.get(partition.id) != partition) {
                // The log was released, and may be closed.
                fail(consume, ErrorCode.NOT_LEADER);
                replies++;
            } else if (tryComplete(consume, requester, partition, false)) {
                replies++;
            } else {
                park(consume, partition);
            }
        }
        if (waiting != null && waiting.isEmpty()) {
            blocked.remove(requester);
        }
        return replies;
    }

    private boolean tryComplete(
            ParkedConsume consume, Requester requester, ServedPartition partition, boolean expired) {
        if (requester.readmitConsume(
                        consume.correlationId, partition.log.partition().topic())
                && !tryReply(consume, requester, partition, expired)) {
            return false;
        }
        unpark(consume, requester);
        return true;
    }

    /** Tries the reads that have expired at this time, or all for {@link #CHANGED}. */
    private int completeParked(ServedPartition partition, long nowNs) {
        int kept = 0;
        ArrayList<ParkedConsume> parked = partition.parked;
        int size = parked.size();
        for (int i = 0; i < size; i++) {
            ParkedConsume consume = parked.get(i);
            Requester requester = consume.requester;
            if (requester == null) {
                continue;
            }
            if (nowNs != CHANGED && nowNs < consume.deadlineNs) {
                parked.set(kept++, consume);
            } else if (!requester.hasRoom()) {
                consume.partition = partition;
                blocked.computeIfAbsent(requester, key -> new ArrayDeque<>()).addLast(consume);
            } else if (!tryComplete(consume, requester, partition, nowNs != CHANGED)) {
                parked.set(kept++, consume);
                if (nowNs == CHANGED) {
                    // The attempt may have moved the deadline.
                    withParked.add(partition, consume.deadlineNs);
                }
            }
        }
        for (int i = size - 1; i >= kept; i--) {
            parked.remove(i);
        }
        return size - kept;
    }

    private void unpark(ParkedConsume consume, Requester requester) {
        parkedCount--;
        requester.onReadUnparked();
        release(consume);
    }

    private void release(ParkedConsume consume) {
        consume.requester = null;
        consume.partition = null;
        consume.cold.reset();
        if (pool.size() < POOL_MAX) {
            pool.addLast(consume);
        }
    }

    /** Returns false if the read must keep waiting. A leader that may be stale asks for a retry (R17a). */
    private boolean tryReply(ParkedConsume consume, Requester requester, ServedPartition partition, boolean expired) {
        PartitionLeader leader = partition.leader();
        if (leader == null && consume.allowsFollower) {
            return tryReplyAsFollower(consume, requester, partition, expired);
        }
        ErrorCode code = checkEpoch(consume, partition, leader);
        if (code != ErrorCode.NONE || leader == null) {
            replyEmpty(consume, requester, partition, code);
            return true;
        }
        boolean diverges = findDivergence(consume, partition) != null;
        if ((diverges || consume.fetchOffset > partition.log.logEndOffset()) && leader.mayBeStale()) {
            replyEmpty(consume, requester, partition, ErrorCode.NOT_ENOUGH_REPLICAS, staleText(consume, leader));
            return true;
        }
        if (diverges) {
            replyEmpty(consume, requester, partition, ErrorCode.RECORDS_LOST);
            return true;
        }
        return tryReplyBelow(leader.highWatermark(), consume, requester, partition, expired);
    }

    private static String staleText(ParkedConsume consume, PartitionLeader leader) {
        return "the leader lacks the records before the position, and fewer replicas than min ISR confirm its log:"
                + " position=" + consume.fetchOffset + ", leader="
                + leader.state().leader().broker() + ", minIsr="
                + leader.state().effectiveMinIsr()
                + (leader.state().hasMinIsr()
                        ? "; the read continues when its followers have fetched"
                        : "; start the missing brokers, or lower the topic's min ISR if they are lost");
    }

    /** Serves only below this follower's high watermark, and only while its leader confirms its log (R23). */
    private boolean tryReplyAsFollower(
            ParkedConsume consume, Requester requester, ServedPartition partition, boolean expired) {
        FollowedPartition followed = partition.followed();
        if (followed == null || !followed.acceptsReads()) {
            replyEmpty(consume, requester, partition, ErrorCode.NOT_LEADER);
            return true;
        }
        FollowerReads reads = followed.reads();
        long nowNs = loads.nowNs();
        followed.onRead(nowNs);
        if (!reads.isConfirmed(nowNs) && nowNs < reads.confirmationDueNs()) {
            consume.awaitsConfirmation = true;
            consume.deadlineNs = reads.confirmationDueNs();
            return false;
        }
        ErrorCode code = reads.isConfirmed(nowNs) ? checkFollowerEpochs(consume, partition) : ErrorCode.NOT_LEADER;
        if (code != ErrorCode.NONE) {
            replyEmpty(consume, requester, partition, code);
            return true;
        }
        boolean isDue = expired;
        if (consume.awaitsConfirmation) {
            consume.awaitsConfirmation = false;
            consume.deadlineNs = consume.waitEndNs;
            isDue = nowNs >= consume.waitEndNs;
        }
        return tryReplyBelow(reads.highWatermark(), consume, requester, partition, isDue);
    }

    /** STALE_EPOCH makes the client refresh its metadata without leaving the follower. */
    private static ErrorCode checkFollowerEpochs(ParkedConsume consume, ServedPartition partition) {
        int epoch = partition.leaderEpoch();
        if (Math.max(consume.leaderEpoch, consume.lastFetchedEpoch) > epoch
                || findDivergence(consume, partition) != null) {
            return ErrorCode.NOT_LEADER;
        }
        return consume.leaderEpoch == ANY_EPOCH || consume.leaderEpoch == epoch
                ? ErrorCode.NONE
                : ErrorCode.STALE_EPOCH;
    }

    private boolean tryReplyBelow(
            long highWatermark,
            ParkedConsume consume,
            Requester requester,
            ServedPartition partition,
            boolean expired) {
        // Compaction runs on another thread. This is sampled before the read and removedBelow after it, so that a
        // consumer cannot overlook a tombstone that is removed in between (R19).
        consume.safeBelow = partition.safeBelow();
        if (consume.fetchOffset < partition.logStartForClients()
                || consume.fetchOffset > partition.log.logEndOffset()) {
            replyOutOfRange(consume, requester, partition);
            return true;
        }
        if (!partition.admitRead(consume.fetchOffset)) {
            replyEmpty(consume, requester, partition, ErrorCode.NOT_LEADER);
            return true;
        }
        if (consume.fetchOffset < endFor(consume, partition, highWatermark) && !consume.cold.isLoading()) {
            boolean hadLoad = consume.cold.hasStarted();
            if (replyData(consume, requester, partition, highWatermark)) {
                return true;
            }
            if (!hadLoad && consume.cold.hasStarted()) {
                long waitNs = consume.kafkaMode == Schema.LOAD_ONLY ? WAIT_MAX_MS * MILLISECOND_NS : LOAD_WAIT_NS;
                consume.deadlineNs = Math.max(consume.deadlineNs, loads.nowNs() + waitNs);
                return false;
            }
        }
        if (expired) {
            replyEmpty(consume, requester, partition, ErrorCode.NONE);
        }
        return expired;
    }

    private static long endFor(ParkedConsume consume, ServedPartition partition, long highWatermark) {
        return consume.readsCommitted ? partition.stableOffset(highWatermark) : highWatermark;
    }

    private static @Nullable EpochEnd findDivergence(ParkedConsume consume, ServedPartition partition) {
        return partition.findDivergence(consume.fetchOffset, consume.lastFetchedEpoch);
    }

    private static ErrorCode checkEpoch(
            ParkedConsume consume, ServedPartition partition, @Nullable PartitionLeader leader) {
        int epoch = consume.leaderEpoch;
        if (epoch != ANY_EPOCH && epoch > partition.leaderEpoch()) {
            return ErrorCode.UNKNOWN_EPOCH;
        }
        if (leader == null) {
            return ErrorCode.NOT_LEADER;
        }
        return epoch != ANY_EPOCH && epoch < partition.leaderEpoch() ? ErrorCode.STALE_EPOCH : ErrorCode.NONE;
    }

    private boolean replyData(
            ParkedConsume consume, Requester requester, ServedPartition partition, long highWatermark) {
        if (consume.omitsRecords) {
            replyEmpty(consume, requester, partition, ErrorCode.NONE);
            return true;
        }
        faults.onTouch(partition);
        LogSlice slice = slices[0];
        try {
            long coldOffset = read(consume, partition, highWatermark, slice);
            if (coldOffset != Log.NO_OFFSET) {
                slice.close();
                return onCold(consume, requester, partition, coldOffset);
            }
            long end = endFor(consume, partition, highWatermark);
            if (!slice.isOpen() || (consume.readsCommitted && slice.baseOffset() >= end)) {
                slice.close();
                return false;
            }
            if (consume.readsCommitted && !committed.select(partition, slice, end, loads.nowNs())) {
                slice.close();
                return onCold(consume, requester, partition, Log.NO_OFFSET);
            }
        } catch (OffsetOutOfRangeException e) {
            slice.close();
            replyOutOfRange(consume, requester, partition);
            return true;
        } catch (StorageException e) {
            slice.close();
            replyUnreadable(consume, requester, partition, e);
            return true;
        }
        if (consume.kafkaMode == Schema.LOAD_ONLY) {
            slice.close();
            replyEmpty(consume, requester, partition, ErrorCode.NONE);
            return true;
        }
        partition.onRead(slice, loads.nowNs());
        if (corruption.fenceIfCorrupt(partition, slice)) {
            slice.close();
            replyEmpty(consume, requester, partition, ErrorCode.STORAGE_ERROR);
            return true;
        }
        partition.traffic().onConsumed(headers.recordCount(partition.log, slice), slice.length());
        encode(consume, partition, ErrorCode.NONE, "", consume.readsCommitted ? committed.aborted() : noneAborted);
        int bytes = slice.length();
        requester.connection().send(writer.buffer(), 0, writer.length(), slices, 1);
        requester.onRecordsSent(bytes);
        return true;
    }

    private void replyUnreadable(
            ParkedConsume consume, Requester requester, ServedPartition partition, StorageException cause) {
        if (cause instanceof CorruptLogException corrupt && !partition.log.isFailed()) {
            // Without a replica to take over, a retry cannot succeed, and the rest of the log stays in use.
            ErrorCode code = faults.onCorruption(partition, consume.fetchOffset, corrupt)
                    ? ErrorCode.STORAGE_ERROR
                    : ErrorCode.CORRUPT_BATCH;
            String problem = cause instanceof MissingSegmentException ? "a segment is missing" : "a segment is corrupt";
            replyEmpty(consume, requester, partition, code, problem + " on the leader; its log names the offsets");
            return;
        }
        if (!NoDescriptorException.explains(cause)) {
            faults.onFault(partition, cause);
        }
        replyEmpty(consume, requester, partition, ErrorCode.STORAGE_ERROR);
    }

    /**
     * Reads into the slice, which stays closed if there is no batch. Skips the empty batches that compaction leaves,
     * because some Kafka clients stall on a reply that has nothing else. A native consumer must see a batch for lost
     * records.
     *
     * @return the offset that must be loaded first, or {@link Log#NO_OFFSET}
     */
    private long read(ParkedConsume consume, ServedPartition partition, long highWatermark, LogSlice slice) {
        slice.close();
        long offset = consume.fetchOffset;
        do {
            if (consume.cold.isCold(partition, offset, consume.maxBytes, loads.nowNs())) {
                return offset;
            }
            if (!slice.isOpen()) {
                // The slice remembers where its last read ended, which saves a lookup.
                partition.log.read(offset, consume.maxBytes, highWatermark, slice);
            } else if (partition.log.read(offset, consume.maxBytes, highWatermark, ahead)) {
                ahead.transferTo(slice);
            } else {
                break;
            }
            corruption.requireOffsets(partition, offset, slice);
            offset = slice.nextOffset();
        } while (slice.isOpen()
                && offset < endFor(consume, partition, highWatermark)
                && headers.canSkip(slice, consume.kafkaMode != 0));
        return Log.NO_OFFSET;
    }

    /** Starts a load, or without an offset a search for markers, and returns false. Or replies without records. */
    private boolean onCold(ParkedConsume consume, Requester requester, ServedPartition partition, long offset) {
        boolean skips = consume.kafkaMode == Schema.SKIP_IF_COLD;
        String rejection = skips ? "" : loads.rejectLoad(requester);
        if (rejection != null) {
            replyEmpty(consume, requester, partition, skips ? ErrorCode.NONE : ErrorCode.BACK_PRESSURE, rejection);
            return true;
        }
        if (offset == Log.NO_OFFSET) {
            MarkerSearch search = committed.search(partition, loads, this::onHighWatermark);
            consume.cold.search(loads, requester.connection(), partition, consume.fetchOffset, search);
        } else {
            ColdRead.Pages pages = new ColdRead.Pages(partition, offset, consume.maxBytes, this::onHighWatermark);
            consume.cold.load(loads, LoadScheduler.Kind.CLIENT, requester.connection(), pages);
        }
        return false;
    }

    private void replyOutOfRange(ParkedConsume consume, Requester requester, ServedPartition partition) {
        boolean mustRetry = partition.leader() == null || EvictedRecords.mayYield(partition);
        replyEmpty(consume, requester, partition, mustRetry ? ErrorCode.NOT_LEADER : ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    private void replyEmpty(
            ParkedConsume consume, Requester requester, @Nullable ServedPartition partition, ErrorCode code) {
        replyEmpty(consume, requester, partition, code, code == ErrorCode.NONE ? "" : code.text());
    }

    private void replyEmpty(
            ParkedConsume consume,
            Requester requester,
            @Nullable ServedPartition partition,
            ErrorCode code,
            String text) {
        encode(consume, partition, code, text, noneAborted);
        requester.connection().send(writer.buffer(), 0, writer.length());
        requester.onSent();
    }

    private void encode(
            ParkedConsume consume,
            @Nullable ServedPartition partition,
            ErrorCode code,
            String message,
            AbortedRanges aborted) {
        boolean hasEnd = partition != null && (partition.leader() != null || code == ErrorCode.NONE);
        EpochEnd common =
                partition == null || code != ErrorCode.RECORDS_LOST ? null : findDivergence(consume, partition);
        ConsumeReplyEncoder reply = writer.consumeReply()
                .correlationId(consume.correlationId)
                .code(code.code())
                .leaderEpoch(partition == null ? -1 : partition.leaderEpoch())
                .highWatermark(partition != null && hasEnd ? partition.endOffsetForClients() : -1)
                .logStartOffset(partition == null ? -1 : partition.logStartForClients())
                .lostFrom(common == null ? -1 : common.endOffset())
                .lostAfterEpoch(common == null ? Log.NO_EPOCH : common.epoch())
                .safeBelow(code == ErrorCode.NONE ? consume.safeBelow : -1)
                .removedBelow(partition == null ? -1 : partition.log.tombstonesRemovedBelow())
                .lastStableOffset(
                        partition != null && hasEnd ? partition.stableOffset(partition.endOffsetForClients()) : -1)
                .message(message);
        aborted.encode(reply);
    }
}
