package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.FetchCheck;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.ReplicaStorage;
import io.tidemark.transport.Connection;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.FetchReplyEncoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The leader side of replication. Keeps an incremental fetch session per follower connection. Each fetch is checked for
 * divergence, acknowledges the records below its offset, and is parked until there is data or an error. Replies are
 * sent at the end of a batch of events. Owned by the progress stage.
 *
 * <p>Work per batch is proportional to the partitions that changed. Partitions are served in the order they became
 * ready, so one that did not fit comes first in the next reply. An error in one does not affect the others, and
 * neither does one whose records are not in memory: it becomes ready again after its {@link ColdRead load}.
 *
 * <p>A partition with little traffic does not wait for the turns of busy ones. It may use the spare room that the
 * follower's buffer has beyond the requested size, so it takes no turn from them either.
 *
 * <p>A new high watermark alone completes a parked fetch only if the follower has readers; otherwise it is included in
 * the next reply. A new request replaces a parked one, which gets no reply.
 */
public final class FetchService {
    /** Keeps the header of a reply within the 128 KiB that a follower's buffer has for it. */
    public static final int REPLY_PARTITIONS_MAX = 896;

    public static final int WAIT_MAX_MS = 60_000;

    private static final long NO_DEADLINE = Long.MAX_VALUE;
    private static final int NO_SEQUENCE = -1;

    private static final long MILLISECOND_NS = 1_000_000L;

    private final PartitionMap<ServedPartition> partitions;
    private final PartitionFaults faults;
    private final CorruptionCheck corruption;
    private final LoadScheduler loads;
    private final AtomicLong replyCounter;
    private final ReplicationThrottle throttle;
    private final MessageWriter writer = new MessageWriter();
    private final ArrayList<FetchSession> sessions = new ArrayList<>();
    private final ArrayList<FetchSession> toServe = new ArrayList<>();
    private final FetchEntry[] chosen = new FetchEntry[REPLY_PARTITIONS_MAX];
    private final LogSlice[] slices = new LogSlice[REPLY_PARTITIONS_MAX];
    private List<BrokerRegistration> brokers = List.of();
    private int chosenCount;
    private int sliceCount;
    private int chosenBytes;

    public FetchService(
            PartitionMap<ServedPartition> partitions,
            PartitionFaults faults,
            LoadScheduler loads,
            AtomicLong replyCounter,
            ReplicationThrottle throttle) {
        this.partitions = partitions;
        this.faults = faults;
        this.corruption = new CorruptionCheck(faults);
        this.loads = loads;
        this.replyCounter = replyCounter;
        this.throttle = throttle;
        for (int i = 0; i < slices.length; i++) {
            slices[i] = new LogSlice();
        }
    }

    public FetchSession open(Connection connection, int broker, long incarnation) {
        FetchSession session = new FetchSession(connection, broker, incarnation);
        sessions.add(session);
        onBrokers(brokers);
        return session;
    }

    public void onBrokers(List<BrokerRegistration> registered) {
        brokers = registered;
        for (FetchSession session : sessions) {
            for (BrokerRegistration broker : registered) {
                if (broker.broker() == session.broker && broker.incarnation() >= session.incarnation) {
                    session.defaults = broker.retention();
                }
            }
        }
    }

    public void close(FetchSession session) {
        session.closed = true;
        session.waiting = false;
        sessions.remove(session);
        clear(session);
    }

    /**
     * Invalidates the sessions of a follower reported dead, up to the given incarnation. If the report is false, the
     * follower must then send a full fetch, which shows the leaders of idle partitions that it is alive.
     */
    public void onPeerDead(int broker, long incarnation) {
        for (int i = 0; i < sessions.size(); i++) {
            FetchSession session = sessions.get(i);
            if (session.broker == broker && session.incarnation <= incarnation) {
                session.window.suspend();
                session.nextSequence = NO_SEQUENCE;
            }
        }
    }

    /** Validates each partition of a request. {@link #serve} sends the reply. */
    public void onRequest(FetchSession session, FetchRequestDecoder request, long nowNs) {
        session.correlationId = request.correlationId();
        if (request.brokerId() != session.broker || request.incarnation() != session.incarnation) {
            replyError(session, ErrorCode.INVALID_REQUEST);
            return;
        }
        int sequence = request.sessionSequence();
        if (sequence == 0) {
            clear(session);
        } else if (sequence != session.nextSequence) {
            session.nextSequence = NO_SEQUENCE;
            replyError(session, ErrorCode.INVALID_FETCH_SESSION);
            return;
        }
        session.nextSequence = sequence + 1;
        session.maxBytes = Math.max(1, request.maxBytes());
        session.parkedUntilNs = nowNs + Math.min(Math.max(0, request.maxWaitMs()), WAIT_MAX_MS) * MILLISECOND_NS;
        session.waiting = true;
        for (FetchRequestDecoder.PartitionsDecoder p : request.partitions()) {
            FetchEntry entry = entryFor(session, p.topicIdHigh(), p.topicIdLow(), p.partition());
            entry.onListed(p);
            evaluate(entry, nowNs);
            session.window.onFetch(entry);
        }
        for (FetchRequestDecoder.ForgottenDecoder f : request.forgotten()) {
            forget(session, f, nowNs);
        }
        // The decoder is sequential, and the confirmations are the last group of the request.
        BarrierRounds.onConfirmed(session, request);
        serveLater(session);
    }

    /** Includes the session in the next {@link #serve}. */
    void serveLater(FetchSession session) {
        if (!toServe.contains(session)) {
            toServe.add(session);
        }
    }

    private void forget(FetchSession session, FetchRequestDecoder.ForgottenDecoder f, long nowNs) {
        FetchEntry entry = session.entries.remove(f.topicIdHigh(), f.topicIdLow(), f.partition());
        if (entry != null) {
            detach(entry);
        }
        ServedPartition partition = partitions.get(f.topicIdHigh(), f.topicIdLow(), f.partition());
        PartitionLeader leader = partition == null ? null : partition.leader();
        if (leader != null && f.logFailed() == 1) {
            leader.onFollowerLogFailed(session.broker, session.incarnation, nowNs);
        }
    }

    public void onAppended(ServedPartition partition) {
        for (int i = 0; i < partition.entries.size(); i++) {
            FetchEntry entry = partition.entries.get(i);
            if (entry.awaitsData() && !entry.session.ready.contains(entry)) {
                entry.session.ready.addLast(entry);
                if (entry.session.waiting) {
                    serveLater(entry.session);
                }
            }
        }
    }

    /** Counts an append with acks LEADER or NONE against each follower, and returns whether it paused the producer. */
    public boolean applyBackPressure(ServedPartition partition, int bytes, Pausable producer, long nowNs) {
        boolean paused = false;
        for (int i = 0; i < partition.entries.size(); i++) {
            FetchEntry entry = partition.entries.get(i);
            if (entry.code == ErrorCode.NONE
                    && !entry.share.stalled
                    && !(throttle.isLimited() && entry.isBeingAdded())) {
                paused |= entry.session.window.onAppended(entry, bytes, producer, nowNs);
            }
        }
        return paused;
    }

    /** Called when the high watermark, log start offset or tombstone limit changes. */
    public void onOffsetUpdate(ServedPartition partition) {
        for (int i = 0; i < partition.entries.size(); i++) {
            FetchEntry entry = partition.entries.get(i);
            if (entry.awaitsData()) {
                entry.session.queueOffsetUpdate(entry);
                if (entry.session.hasNewsForReaders) {
                    serveLater(entry.session);
                }
            }
        }
    }

    /** Validates armed entries again after a role or epoch change. Those of another epoch get an error. */
    public void onRoleChanged(ServedPartition partition, long nowNs) {
        for (int i = 0; i < partition.entries.size(); i++) {
            FetchEntry entry = partition.entries.get(i);
            entry.session.window.remove(entry);
            if (entry.armed) {
                evaluate(entry, nowNs);
                if (entry.session.ready.contains(entry) && entry.session.waiting) {
                    serveLater(entry.session);
                }
            }
        }
    }

    /** Completes parked fetches that have data or errors, and returns the number of replies. */
    public int serve(long nowNs) {
        int replies = 0;
        for (int i = 0; i < toServe.size(); i++) {
            FetchSession session = toServe.get(i);
            if (session.waiting && !session.closed && reply(session, nowNs)) {
                replies++;
            }
        }
        toServe.clear();
        return replies;
    }

    /** Completes fetches that are due, stops waiting for stalled followers, and returns the number of replies. */
    public int onTime(long nowNs) {
        int replies = 0;
        for (int i = 0; i < sessions.size(); i++) {
            FetchSession session = sessions.get(i);
            if (nowNs >= session.window.deadlineNs()) {
                session.window.suspend();
            }
            if (session.waiting && nowNs >= session.replyDueNs() && reply(session, nowNs)) {
                replies++;
            }
        }
        return replies;
    }

    /** Returns the time of the next expiry, or {@link Long#MAX_VALUE}. */
    public long deadlineNs() {
        long deadlineNs = NO_DEADLINE;
        for (int i = 0; i < sessions.size(); i++) {
            FetchSession session = sessions.get(i);
            if (session.waiting) {
                deadlineNs = Math.min(deadlineNs, session.replyDueNs());
            }
            deadlineNs = Math.min(deadlineNs, session.window.deadlineNs());
        }
        return deadlineNs;
    }

    public void closeAll() {
        for (FetchSession session : new ArrayList<>(sessions)) {
            session.connection.close();
        }
        toServe.clear();
    }

    private void evaluate(FetchEntry entry, long nowNs) {
        ErrorCode code = check(entry, nowNs);
        ServedPartition partition = entry.partition;
        if (code == ErrorCode.UNKNOWN_EPOCH && partition != null) {
            faults.onUnknownEpoch(partition.id, entry.leaderEpoch);
        }
        if (code == ErrorCode.DIVERGED && partition != null) {
            entry.setDiverged(EvictedRecords.endOfLastEpoch(partition, entry));
        } else {
            entry.setResult(code);
        }
        if (partition == null || entry.code != ErrorCode.NONE || entry.readOffset < partition.log.logEndOffset()) {
            entry.session.ready.addLast(entry);
        } else if (hasUnsentOffsets(entry, partition)) {
            entry.session.queueOffsetUpdate(entry);
        }
    }

    private static boolean hasUnsentOffsets(FetchEntry entry, ServedPartition partition) {
        PartitionLeader leader = partition.leader();
        return leader != null
                && (leader.highWatermark() != entry.sent.highWatermark
                        || partition.partitionStartOffset() != entry.sent.logStartOffset);
    }

    private ErrorCode check(FetchEntry entry, long nowNs) {
        ServedPartition partition = entry.partition;
        if (partition == null) {
            return ErrorCode.UNKNOWN_TOPIC;
        }
        PartitionLeader leader = partition.leader();
        if (leader == null) {
            return entry.leaderEpoch > partition.leaderEpoch()
                    ? ErrorCode.UNKNOWN_EPOCH
                    : entry.leaderEpoch < partition.leaderEpoch() ? ErrorCode.STALE_EPOCH : ErrorCode.NOT_LEADER;
        }
        // This precedes onFollowerFetch, which takes the offset as an acknowledgement (R3). That method rejects any
        // other epoch by itself.
        if (entry.leaderEpoch == partition.leaderEpoch()) {
            ErrorCode position = checkPosition(entry, partition, leader);
            if (position != ErrorCode.NONE) {
                if (entry.storage == ReplicaStorage.FULL) {
                    leader.onFollowerCannotTruncate(entry.session.broker, entry.session.incarnation, nowNs);
                }
                return position;
            }
            EvictedRecords.checkPreferred(partition, entry);
        }
        FetchCheck result = leader.onFollowerFetch(
                entry.session.broker,
                entry.session.incarnation,
                entry.leaderEpoch,
                entry.fetchOffset,
                entry.storage,
                nowNs);
        if (result == FetchCheck.OK) {
            partition.followers().onFetch(entry.session.broker, entry.fetchOffset);
            partition.onReplicated(leader.state().leader().incarnation());
        }
        return switch (result) {
            // A follower without space gets no data. The error makes it back off and report again.
            case OK -> entry.storage == ReplicaStorage.FULL ? ErrorCode.STORAGE_ERROR : ErrorCode.NONE;
            case STALE_EPOCH -> ErrorCode.STALE_EPOCH;
            case UNKNOWN_EPOCH -> ErrorCode.UNKNOWN_EPOCH;
            case NOT_REPLICA -> ErrorCode.NOT_REPLICA;
            case BEYOND_LOG_END -> ErrorCode.OFFSET_OUT_OF_RANGE;
        };
    }

    /** Checks that the follower's log is a prefix of the leader's. OFFSET_OUT_OF_RANGE takes precedence. */
    private static ErrorCode checkPosition(FetchEntry entry, ServedPartition partition, PartitionLeader leader) {
        Log log = partition.log;
        int last = entry.lastFetchedEpoch;
        // An empty log has no epoch to compare, so its start may be that of records which a loss has replaced (R2).
        boolean mustStartAgain =
                last == Log.NO_EPOCH && leader.mayHaveLostHistory(entry.session.broker, entry.session.incarnation);
        long start = log.logStartOffset();
        if (entry.fetchOffset < start || (entry.fetchOffset > start && mustStartAgain)) {
            return ErrorCode.OFFSET_OUT_OF_RANGE;
        }
        // Fast path: the latest epoch ends at the log end, so no epoch lookup is needed.
        boolean diverges = last == log.replica().latestEpoch()
                ? PartitionLeader.diverges(last, entry.fetchOffset, last, log.logEndOffset())
                : diverges(entry, EvictedRecords.endOfLastEpoch(partition, entry));
        return diverges ? ErrorCode.DIVERGED : ErrorCode.NONE;
    }

    private static boolean diverges(FetchEntry entry, EpochEnd known) {
        return PartitionLeader.diverges(entry.lastFetchedEpoch, entry.fetchOffset, known.epoch(), known.endOffset());
    }

    /** Replies if there is data, an error or a barrier round, or the wait has expired. */
    private boolean reply(FetchSession session, long nowNs) {
        chosenBytes = 0;
        chosenCount = 0;
        sliceCount = 0;
        try {
            choose(session, nowNs);
            chooseLight(session, nowNs);
            boolean hasNews = session.hasNewsForReaders || !session.unsentRounds.isEmpty();
            if (chosenCount == 0 && !hasNews && nowNs < session.parkedUntilNs) {
                return false;
            }
            chooseOffsetUpdates(session);
            session.hasNewsForReaders &= !session.offsetUpdates.isEmpty();
            session.waiting = false;
            BarrierRounds.encode(session, encode(session));
            session.connection.send(writer.buffer(), 0, writer.length(), slices, sliceCount);
            sliceCount = 0;
            session.connection.flush();
            replyCounter.lazySet(replyCounter.getPlain() + 1);
            return true;
        } finally {
            for (int i = 0; i < sliceCount; i++) {
                slices[i].close();
            }
            for (int i = 0; i < chosenCount; i++) {
                chosen[i].payloadLength = 0;
            }
        }
    }

    /** In-sync partitions come first. If they fill a reply, throttled ones come first in the next. */
    private void choose(FetchSession session, long nowNs) {
        ReplicationThrottle.Schedule schedule = throttle.schedule();
        if (session.schedule != schedule) {
            session.schedule = schedule;
            session.throttledUntilNs = nowNs;
            // Producers must not keep waiting for a replica that the new rate slows.
            session.window.clearCatchUp();
        }
        if (session.throttledFirst) {
            chooseThrottled(session, schedule, nowNs);
        }
        while (!session.ready.isEmpty() && hasRoom(session.maxBytes)) {
            FetchEntry entry = session.ready.removeFirst();
            if (entry.awaitsData() && throttle.isLimited() && entry.isBeingAdded()) {
                session.throttled.addLast(entry);
                // The operator has chosen to slow this replica, so producers do not wait for it.
                session.window.remove(entry);
            } else if (!add(entry, entry.isLight ? session.withSpareRoom(session.maxBytes) : session.maxBytes, nowNs)) {
                session.ready.putBack(entry);
                session.throttledFirst = !session.throttledFirst;
                return;
            }
        }
        session.throttledFirst = !session.throttledFirst && !hasRoom(session.maxBytes);
        chooseThrottled(session, schedule, nowNs);
    }

    /** Adds the light partitions whose turn has not come. The others keep their order. */
    private void chooseLight(FetchSession session, long nowNs) {
        int limit = session.withSpareRoom(Math.max(session.maxBytes, chosenBytes));
        for (int left = session.ready.size(); left > 0; left--) {
            FetchEntry entry = session.ready.removeFirst();
            boolean mayPass = entry.isLight && hasRoom(limit) && !entry.isCatchingUp();
            if (!mayPass || !add(entry, limit, nowNs)) {
                session.ready.addLast(entry);
            }
        }
    }

    private void chooseThrottled(FetchSession session, ReplicationThrottle.Schedule schedule, long nowNs) {
        if (session.throttled.isEmpty() || nowNs < session.throttledUntilNs) {
            return;
        }
        int before = chosenBytes;
        int limit = (int) Math.min(session.maxBytes, before + schedule.chunkBytes());
        while (!session.throttled.isEmpty() && hasRoom(limit)) {
            FetchEntry entry = session.throttled.removeFirst();
            if (!add(entry, limit, nowNs)) {
                session.throttled.putBack(entry);
                session.throttledFirst = true;
                break;
            }
        }
        if (chosenBytes > before) {
            session.throttledUntilNs = schedule.reserve(chosenBytes - before, nowNs);
        }
    }

    private boolean hasRoom(int replyBytesMax) {
        return chosenCount < REPLY_PARTITIONS_MAX && chosenBytes < replyBytesMax;
    }

    /** Adds the entry to the reply if it has data or an error. Returns false if it must wait for the next reply. */
    private boolean add(FetchEntry entry, int replyBytesMax, long nowNs) {
        if (!entry.armed || (entry.code == ErrorCode.NONE && !read(entry, replyBytesMax, nowNs))) {
            return true;
        }
        ServedPartition partition = entry.partition;
        if (partition == null || entry.code != ErrorCode.NONE) {
            entry.session.window.remove(entry);
        } else if (chosenBytes > 0 && entry.payloadLength > entry.session.payloadMax() - chosenBytes) {
            // A read returns at least one batch, which may fit neither the frame nor the follower's buffer.
            slices[--sliceCount].close();
            entry.payloadLength = 0;
            return false;
        } else {
            boolean reachedEnd = slices[sliceCount - 1].nextOffset() >= partition.log.logEndOffset();
            entry.session.window.onSent(entry, reachedEnd, nowNs);
            partition.traffic().onSentToFollower(entry.payloadLength);
        }
        // The read offset moves only with the next request, so an armed entry would be sent again.
        entry.armed = false;
        chosenBytes += entry.payloadLength;
        chosen[chosenCount++] = entry;
        return true;
    }

    /** Leases a slice for the entry. Returns false if it has neither data in memory nor an error. */
    private boolean read(FetchEntry entry, int replyBytesMax, long nowNs) {
        ServedPartition partition = entry.partition;
        if (partition == null || entry.cold.isLoading()) {
            return false;
        }
        faults.onTouch(partition);
        LogSlice slice = slices[sliceCount];
        try {
            long end = partition.log.logEndOffset();
            int maxBytes = replyBytesMax - chosenBytes;
            if (entry.readOffset >= end) {
                return false;
            }
            if (entry.cold.isCold(partition, entry.readOffset, maxBytes, nowNs)) {
                // The next reply may have more room.
                load(entry, partition, replyBytesMax);
                return false;
            }
            partition.log.read(entry.readOffset, maxBytes, end, slice);
            corruption.requireOffsets(partition, entry.readOffset, slice);
            if (!slice.isOpen()) {
                return false;
            }
        } catch (OffsetOutOfRangeException e) {
            // The log start advanced after the fetch was validated.
            entry.setResult(ErrorCode.OFFSET_OUT_OF_RANGE);
            return true;
        } catch (StorageException e) {
            slice.close();
            if (e instanceof CorruptLogException corrupt && !partition.log.isFailed()) {
                faults.onCorruption(partition, entry.readOffset, corrupt);
            } else if (!NoDescriptorException.explains(e)) {
                faults.onFault(partition, e);
            }
            entry.setResult(ErrorCode.STORAGE_ERROR);
            return true;
        }
        if (entry.readOffset == entry.sent.dataAt
                ? corruption.fenceIfCorrupt(partition, slice)
                : corruption.fenceIfWrongEpoch(partition, slice)) {
            slice.close();
            entry.setResult(ErrorCode.STORAGE_ERROR);
            return true;
        }
        partition.onRead(slice, nowNs);
        sliceCount++;
        entry.payloadLength = slice.length();
        entry.isLight = slice.length() <= FetchSession.LIGHT_BYTES_MAX;
        return true;
    }

    private void load(FetchEntry entry, ServedPartition partition, int maxBytes) {
        entry.cold.load(
                loads,
                entry.isCatchingUp() ? LoadScheduler.Kind.CATCH_UP : LoadScheduler.Kind.URGENT,
                entry.session.connection,
                new ColdRead.Pages(partition, entry.readOffset, maxBytes, this::onAppended));
    }

    private void chooseOffsetUpdates(FetchSession session) {
        while (!session.offsetUpdates.isEmpty() && chosenCount < REPLY_PARTITIONS_MAX) {
            FetchEntry entry = session.offsetUpdates.removeFirst();
            ServedPartition partition = entry.partition;
            if (entry.awaitsData() && partition != null && partition.leader() != null) {
                boolean hasNewLimit = partition.compaction().tombstoneLimit() != entry.sent.tombstoneLimit;
                if (hasUnsentOffsets(entry, partition) || entry.ages.isPending() || hasNewLimit) {
                    chosen[chosenCount++] = entry;
                }
            }
        }
    }

    /** Writes a reply up to its last group. */
    private FetchReplyEncoder encode(FetchSession session) {
        FetchReplyEncoder reply = writer.fetchReply();
        reply.correlationId(session.correlationId).code(ErrorCode.NONE.code());
        FetchReplyEncoder.PartitionsEncoder group = reply.partitionsCount(chosenCount);
        int slice = 0;
        for (int i = 0; i < chosenCount; i++) {
            FetchEntry entry = chosen[i];
            PartitionReplies.encode(group, entry, entry.payloadLength > 0 ? slices[slice++] : null);
        }
        return reply;
    }

    private void replyError(FetchSession session, ErrorCode code) {
        session.waiting = false;
        FetchReplyEncoder reply = writer.fetchReply();
        reply.correlationId(session.correlationId).code(code.code());
        reply.partitionsCount(0);
        reply.roundsCount(0);
        session.connection.send(writer.buffer(), 0, writer.length());
        session.connection.flush();
    }

    private FetchEntry entryFor(FetchSession session, long high, long low, int number) {
        FetchEntry entry = session.entries.get(high, low, number);
        if (entry == null) {
            entry = new FetchEntry(session, new PartitionId(new UUID(high, low), number));
            session.entries.put(entry.id, entry);
        }
        ServedPartition partition = partitions.get(high, low, number);
        if (entry.partition != partition) {
            detach(entry);
            entry.partition = partition;
            if (partition != null) {
                partition.entries.add(entry);
            }
        }
        return entry;
    }

    private void clear(FetchSession session) {
        session.entries.forEach(this::detach);
        session.entries.clear();
        session.ready.clear();
        session.offsetUpdates.clear();
        session.throttled.clear();
        session.unsentRounds.clear();
        session.window.clearCatchUp();
    }

    private void detach(FetchEntry entry) {
        entry.session.window.remove(entry);
        ServedPartition partition = entry.partition;
        if (partition != null) {
            partition.entries.remove(entry);
            entry.partition = null;
        }
        entry.cold.reset();
        entry.armed = false;
    }
}
