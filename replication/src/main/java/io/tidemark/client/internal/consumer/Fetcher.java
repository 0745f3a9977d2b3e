package io.tidemark.client.internal.consumer;

import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.MissedTombstonesException;
import io.tidemark.client.ReadFrom;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.LeaderRoute;
import io.tidemark.client.internal.agent.ReplyHandler;
import io.tidemark.client.internal.support.AccessFailures;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.AbortedRanges;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Fetches for one consumer, with one request in flight and at most {@link #CHUNKS_MAX} unconsumed replies per
 * partition. Client thread only.
 *
 * <p>Partitions with a backlog take turns to reserve memory and read. A partition at its end keeps a read waiting at
 * the leader without a reservation, because there may be thousands. A reply for which there is no memory is discarded,
 * and its partition then has a backlog. {@link QuietPartitions} keeps those that get no records cheap.
 */
final class Fetcher {
    /** Chunks per partition that are fetched ahead of the consumer. */
    static final int CHUNKS_MAX = 2;

    private static final long REJECTION_INTERVAL_NS = 1_000_000_000L;
    private static final long WAIT_MAX_NS = 60_000_000_000L;
    private static final long RETRY_PAUSE_NS = 20_000_000L;
    private static final long BUSY_PAUSE_NS = 100_000_000L;
    private static final long LEASE_IDLE_NS = 1_000_000_000L;
    private static final long PARK_NS = 20_000_000L;
    private static final long MEMORY_PARK_NS = 5_000_000L;

    /** A longer poll counts as overdue, so that it cannot hide a silent leader. */
    private static final long EXPECTED_WAIT_MAX_NS = 2_000_000_000L;

    /** A follower holds a read for at most this long, whatever the requested wait. */
    private static final long FOLLOWER_WAIT_NS = 1_000_000_000L;

    private final ConsumerConfig config;
    private final ClientAgent.Context context;
    private final ChunkQueue chunks;
    private final PrefetchShare share;
    private final BatchDecoder.Slot decoders;
    private final ReadReservations reservations;
    private final FetchWarnings warnings;
    private final long maxWaitNs;
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final RecordBatch batch = new RecordBatch();
    private final QuietPartitions quiet = new QuietPartitions();
    private final EndSearches searches;
    private volatile List<AssignedPartition> partitions = List.of();
    private long nowNs;
    private long detachAtNs;
    private long reportRejectionAtNs;
    private long idleNs = Deadlines.FOREVER_NS;

    /** The index of the partition that is next to get memory. */
    private int turn;

    private boolean isBlocked;
    private boolean hasPaused;
    private int backlogs;

    Fetcher(ConsumerConfig config, ClientAgent.Context context, ChunkQueue chunks, PrefetchBudget prefetch) {
        this.config = config;
        this.context = context;
        this.chunks = chunks;
        this.share = new PrefetchShare(prefetch, chunks);
        this.decoders = new BatchDecoder.Slot(share.budget());
        this.reservations = new ReadReservations(share);
        this.searches = new EndSearches(context, chunks, quiet);
        this.detachAtNs = context.clock().nanoTime();
        this.warnings = new FetchWarnings(config, context);
        this.reportRejectionAtNs = detachAtNs;
        this.maxWaitNs = Math.max(0, Math.min(WAIT_MAX_NS, TimeUnit.NANOSECONDS.convert(config.fetchMaxWait())));
    }

    /** Replaces the assignment. The list must be immutable. */
    void assign(List<AssignedPartition> assigned) {
        quiet.assign(assigned);
        partitions = assigned;
        backlogs = assigned.size();
    }

    /** Applies a seek. {@code before} is what the consumer has seen before the offset. */
    void restart(AssignedPartition partition, int generation, long offset, List<SeenEpochs.Range> before) {
        quiet.visit(partition);
        partition.fetch.restart(generation, offset, before);
    }

    /** Adds the partitions that wait for their committed offset, and are bound to a topic id already. */
    void addWithoutPosition(List<AssignedPartition> to) {
        final List<AssignedPartition> all = partitions;
        for (int i = quiet.next(0); i < all.size(); i = quiet.next(i + 1)) {
            if (all.get(i).fetch.wantsCommittedOffset() && all.get(i).fetch.topicId() != null) {
                to.add(all.get(i));
            }
        }
    }

    PrefetchShare share() {
        return share;
    }

    BatchDecoder.Slot decoders() {
        return decoders;
    }

    void close() {
        assign(List.of());
        reservations.releaseAll();
        decoders.close();
        share.budget().remove(share);
    }

    List<AssignedPartition> partitions() {
        return partitions;
    }

    /** Sends the requests that are due and returns their number. */
    int tick(long now) {
        nowNs = now;
        idleNs = Deadlines.FOREVER_NS;
        if (Deadlines.passed(now, detachAtNs)) {
            detachAtNs = Deadlines.after(now, LEASE_IDLE_NS);
            chunks.detachIdle();
            decoders.dropIfIdle();
            warnings.warnIfStalled(partitions, maxWaitNs, now);
        }
        reservations.expire(now);
        searches.tick(now);
        final List<AssignedPartition> all = partitions;
        final int first = turn < all.size() ? turn : 0;
        isBlocked = false;
        boolean paused = false;
        int behind = 0;
        int sent = 0;
        // From the partition whose turn it is to the last, and then those before it.
        for (int pass = 0; pass < 2; pass++) {
            final int end = pass == 0 ? all.size() : first;
            for (int index = quiet.next(pass == 0 ? first : 0); index < end; index = quiet.next(index + 1)) {
                final AssignedPartition partition = all.get(index);
                paused |= partition.isPaused();
                behind += partition.fetch.hasBacklog && !partition.isPaused() ? 1 : 0;
                final boolean wasBlocked = isBlocked;
                sent += tick(partition) ? 1 : 0;
                turn = isBlocked && !wasBlocked ? index : turn;
                if (partition.fetch.isOnlyWaiting()) {
                    quiet.skip(index);
                }
            }
        }
        if (share.onTick(isBlocked) || (paused && !hasPaused)) {
            idleNs = Math.min(idleNs, MEMORY_PARK_NS);
        }
        hasPaused = paused;
        backlogs = behind;
        return sent;
    }

    /** Returns whether a request was sent. */
    private boolean tick(AssignedPartition partition) {
        if (partition.fetch.isDue(nowNs, CHUNKS_MAX)) {
            if (partition.fetch.offset() >= 0 && (partition.isPaused() || (isBlocked && partition.fetch.hasBacklog))) {
                partition.fetch.postpone();
                return false;
            }
            partition.fetch.onDue(nowNs);
            final boolean wasBlocked = isBlocked;
            if (fetch(partition)) {
                return true;
            }
            idleNs = isBlocked == wasBlocked ? PARK_NS : idleNs;
        } else if (partition.fetch.isBackingOff(nowNs)) {
            idleNs = PARK_NS;
        } else if (partition.fetch.isTopicGone()) {
            context.metadata().markInUse();
            partition.fetch.topicGone(context.metadata().isGone(partition.topic()));
        }
        return false;
    }

    /** Returns how long the client thread may park before this fetcher has work. */
    long idleNs() {
        return backlogs > 0 || !searches.isEmpty() ? Math.min(idleNs, ClientTask.TICK_NS) : idleNs;
    }

    /** Thread-safe. */
    void addMetrics(SnapshotBuilder snapshot) {
        if (!chunks.isOpen()) {
            return;
        }
        chunks.forEach(
                chunk -> snapshot.add(MetricName.CONSUMER_BUFFER_USED_BYTES, chunk.isEvicted() ? 0 : chunk.length()));
        final String group = Objects.requireNonNullElse(config.groupId(), "");
        for (AssignedPartition partition : partitions) {
            final long lag = partition.lag();
            if (lag >= 0) {
                snapshot.max(MetricName.CONSUMER_LAG_RECORDS, lag, group, partition.topic(), partition.partition());
            }
        }
    }

    private boolean fetch(AssignedPartition partition) {
        if (context.metadata().isDenied(partition.topic())) {
            context.metadata().refresh();
            onTopicDenied(partition);
            return false;
        }
        final PartitionFetch fetch = partition.fetch;
        final LeaderRoute route = fetch.route;
        final BrokerConnection leader =
                route.find(context.metadata().view(), context.connections(), partition.topic(), partition.partition());
        final BrokerConnection follower = config.readFrom() == ReadFrom.NEAREST && fetch.offset() >= 0
                ? fetch.follower(config.clientRack()).find(context, partition.topic(), partition.partition(), nowNs)
                : null;
        final BrokerConnection connection = follower == null ? leader : follower;
        final UUID topicId = route.topicId();
        if (!checkPosition(partition, topicId)) {
            return false;
        }
        if (connection == null || topicId == null || !connection.readyOrConnect(nowNs)) {
            warnings.onFailure(connection == null ? "no leader" : connection.lastFailure());
            reportRejection(partition, context.connections().rejection(connection, nowNs));
            context.metadata().refresh();
            return false;
        }
        if (fetch.wantsCommittedOffset()) {
            return false;
        }
        if (!connection.isWritable()) {
            context.metadata().poll();
            return false;
        }
        final boolean isBacklog = fetch.offset() >= 0 && fetch.hasBacklog;
        final int maxBytes =
                Math.min(config.fetchMaxBytes(), share.readBytes(isBacklog ? backlogs : partitions.size(), isBacklog));
        final long cost = isBacklog ? PrefetchShare.costOf(Math.max(maxBytes, fetch.batchBytes)) : 0;
        if (isBacklog && connection.hasLateReads()) {
            return false;
        }
        if (isBacklog && !share.admit(cost, hasPaused, nowNs)) {
            isBlocked = true;
            fetch.postpone();
            return false;
        }
        send(new Request(partition, maxBytes, follower != null), connection, topicId, cost);
        return true;
    }

    private void send(Request request, BrokerConnection connection, UUID topicId, long reservedBytes) {
        final AssignedPartition partition = request.partition;
        final LeaderRoute route = partition.fetch.route;
        final long correlationId = connection.nextCorrelationId();
        if (reservedBytes == 0 && !request.resolve && !request.isToFollower) {
            request.extraWaitNs = quiet.extraWaitNs(partition.fetch.quiet, connection, correlationId, maxWaitNs);
        }
        partition.fetch.quiet.extraWaitNs = request.extraWaitNs;
        partition.fetch.quiet.wasEmpty = false;
        final long waitNs = maxWaitNs + request.extraWaitNs;
        if (request.resolve) {
            writer.offsetsRequest()
                    .correlationId(correlationId)
                    .topicIdHigh(topicId.getMostSignificantBits())
                    .topicIdLow(topicId.getLeastSignificantBits())
                    .partition(partition.partition())
                    .leaderEpoch(route.leaderEpoch());
        } else {
            writer.consumeRequest()
                    .correlationId(correlationId)
                    .topicIdHigh(topicId.getMostSignificantBits())
                    .topicIdLow(topicId.getLeastSignificantBits())
                    .partition(partition.partition())
                    .leaderEpoch(route.leaderEpoch())
                    .fetchOffset(partition.fetch.offset())
                    .maxBytes(request.maxBytes)
                    .allowFollower((short) (request.isToFollower ? 1 : 0))
                    .readsCommitted((short) (readsCommitted() ? 1 : 0))
                    .maxWaitMs(reservedBytes > 0 ? 0 : (int) TimeUnit.NANOSECONDS.toMillis(waitNs))
                    .lastFetchedEpoch(partition.fetch.epochs.last());
        }
        if (reservedBytes > 0) {
            request.reservation = reservations.add(reservedBytes, connection, !partition.fetch.isSlow, nowNs);
        }
        partition.fetch.onBegun();
        connection.request(correlationId, writer, Deadlines.after(nowNs, context.requestTimeoutNs() + waitNs), request);
    }

    /** Makes one poll throw. The partition keeps trying, because the broker's credentials may be corrected. */
    private void reportRejection(AssignedPartition partition, @Nullable TidemarkException failure) {
        if (failure != null && Deadlines.passed(nowNs, reportRejectionAtNs) && partition.fetch.chunks.get() == 0) {
            reportRejectionAtNs = Deadlines.after(nowNs, REJECTION_INTERVAL_NS);
            report(partition, failure);
        }
    }

    /** Stops the partition and returns false if it has no position in the current topic. */
    private boolean checkPosition(AssignedPartition partition, @Nullable UUID topicId) {
        if (context.metadata().isGone(partition.topic())) {
            context.metadata().refresh();
            stop(partition, FetchFailures.topicGone(partition));
            partition.fetch.topicGone(true);
            return false;
        }
        if (topicId != null && !partition.fetch.isSameTopic(topicId)) {
            stop(partition, FetchFailures.recreated(partition));
            return false;
        }
        if (partition.fetch.offset() == AssignedPartition.NO_POSITION) {
            stop(partition, FetchFailures.noPosition(partition));
            return false;
        }
        return true;
    }

    /** Resolves a placeholder. {@code epoch} is the leader epoch of the record before the offset, or -1. */
    void startAt(AssignedPartition partition, long offset, int epoch) {
        partition.fetch.startAt(offset, epoch);
        chunks.signal();
    }

    private boolean readsCommitted() {
        return config.isolationLevel() == IsolationLevel.READ_COMMITTED;
    }

    private void onOffsets(AssignedPartition partition, Frame frame) {
        final OffsetsReplyDecoder reply =
                reader.offsetsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE && partition.fetch.offset() == AssignedPartition.END) {
            searches.start(partition, readsCommitted() ? reply.lastStableOffset() : reply.endOffset(), nowNs);
        } else if (code == ErrorCode.NONE) {
            startAt(partition, reply.logStartOffset(), FetchedEpochs.NO_EPOCH);
        } else if (code == ErrorCode.AUTHORIZATION_FAILED) {
            onTopicDenied(partition);
        } else {
            onError(partition, code, code.text());
        }
    }

    private void onRecords(AssignedPartition partition, Frame frame, Request request) {
        final PartitionFetch fetch = partition.fetch;
        final long offset = fetch.offset();
        final ConsumeReplyDecoder reply =
                reader.consumeReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        final long endOffset = readsCommitted() ? reply.lastStableOffset() : reply.highWatermark();
        if (code == ErrorCode.NONE) {
            fetch.highWatermark(endOffset);
            fetch.hasBacklog = frame.payloadLength() > 0 || frame.lease() != null;
        }
        if (request.isToFollower && code != ErrorCode.NONE && code != ErrorCode.STALE_EPOCH) {
            // The leader decides whether the error is the consumer's.
            request.leaveFollower(false);
            onError(partition, ErrorCode.NOT_LEADER, reply.message());
        } else if (code == ErrorCode.OFFSET_OUT_OF_RANGE) {
            stop(partition, FetchFailures.outOfRange(partition, reply.logStartOffset(), reply.highWatermark()));
        } else if (code == ErrorCode.RECORDS_LOST) {
            onDiverged(partition, fetch.epochs.onDiverged(reply.lostFrom(), reply.lostAfterEpoch()));
        } else if (code == ErrorCode.CORRUPT_BATCH) {
            // The leader's own log is corrupt, and an operator may have to restore it.
            onDenied(partition, FetchFailures.cannotRead(partition, code, reply.message()));
        } else if (code != ErrorCode.NONE) {
            onError(partition, code, reply.message());
        } else if (!fetch.tombstones.accepts(offset, reply.logStartOffset(), reply.safeBelow(), reply.removedBelow())) {
            stop(
                    partition,
                    new MissedTombstonesException(
                            partition.topic(), partition.partition(), offset, reply.removedBelow()));
        } else if (fetch.hasBacklog) {
            take(partition, frame, request, endOffset, AbortedRanges.decode(reply));
        } else if (fetch.epochs.lacksLast() && offset == endOffset) {
            searches.start(partition, offset, nowNs);
        } else {
            fetch.quiet.wasEmpty = request.reservation == null && endOffset >= 0;
            fetch.advance(offset);
        }
    }

    private void onDiverged(AssignedPartition partition, long from) {
        if (partition.fetch.epochs.wasSkipped(from)) {
            // Everything that was read is intact; its epoch merely ended before the offset of a forward seek.
            partition.fetch.epochs.restart(List.of(), partition.fetch.offset());
        } else {
            stop(
                    partition,
                    new RecordsLostException(partition.topic(), partition.partition(), from, partition.fetch.offset()));
        }
    }

    private void take(
            AssignedPartition partition, Frame frame, Request request, long highWatermark, AbortedRanges aborted) {
        final LogSlice lease = frame.lease();
        final int bytes = lease == null ? frame.payloadLength() : lease.length();
        final long arrivedNs = context.clock().nanoTime();
        context.agent().metrics().onFetched(bytes, arrivedNs - request.sentNs);
        final long cost = PrefetchShare.costOf(bytes);
        final boolean fits = cost <= request.reservedBytes || share.admit(cost, hasPaused, arrivedNs);
        partition.fetch.batchBytes = bytes > request.maxBytes ? bytes : 0;
        partition.fetch.isSlow =
                !fits && request.reservation != null && (request.reservedBytes == 0 || partition.fetch.isSlow);
        if (!fits) {
            share.budget().discards().add(1);
            partition.fetch.advance(partition.fetch.offset());
            return;
        }
        // Before the fetch state changes, because the copy can fail for lack of memory.
        final FetchedChunk chunk = FetchedChunk.of(partition, share, frame, arrivedNs);
        final long next;
        try {
            next = chunk.select(batch, highWatermark, aborted, lost -> stop(partition, lost));
        } catch (InvalidBatchException | InternalError e) {
            // An InternalError is how the JVM reports an I/O error on a mapped segment.
            chunk.release();
            request.onCorrupt(String.valueOf(e.getMessage()));
            return;
        }
        if (!chunk.hasNextBatch()) {
            chunk.release();
            partition.fetch.advance(next);
            return;
        }
        share.onChunkAdded();
        chunks.add(chunk);
        partition.fetch.epochs.lacksLast(false);
        partition.fetch.advance(next);
        partition.fetch.hasBacklog = next < highWatermark;
        chunks.signal();
    }

    void onError(AssignedPartition partition, ErrorCode code, String text) {
        // INTERNAL comes from a failed lane, whose partitions move to other brokers.
        if (code.retriable() || code == ErrorCode.INTERNAL) {
            context.metadata().refresh();
            warnings.onFailure(code + ": " + text);
            context.agent().metrics().onFetchRetried();
            final boolean lasts = code == ErrorCode.BACK_PRESSURE || code == ErrorCode.NOT_ENOUGH_REPLICAS;
            partition.fetch.retryAt(Deadlines.after(nowNs, lasts ? BUSY_PAUSE_NS : RETRY_PAUSE_NS));
        } else if (AccessFailures.includes(code)) {
            onDenied(partition, AccessFailures.of(code, text));
        } else {
            stop(partition, FetchFailures.cannotRead(partition, code, text));
        }
    }

    void onTopicDenied(AssignedPartition partition) {
        onDenied(partition, context.metadata().denial(Right.READ, ResourceType.TOPIC, partition.topic()));
    }

    /** Makes a poll throw, and tries again later, because the right may be granted or the log repaired. */
    private void onDenied(AssignedPartition partition, TidemarkException denial) {
        context.agent().metrics().onConsumeFailed();
        partition.fetch.denyUntil(Deadlines.after(nowNs, REJECTION_INTERVAL_NS));
        if (partition.fetch.chunks.get() <= CHUNKS_MAX) {
            report(partition, denial);
        }
    }

    private void stop(AssignedPartition partition, TidemarkException failure) {
        context.agent().metrics().onConsumeFailed();
        report(partition, failure);
        partition.fetch.stop();
    }

    private void report(AssignedPartition partition, TidemarkException failure) {
        chunks.add(FetchedChunk.failed(partition, share, failure));
        chunks.signal();
    }

    /** A request that waits for its reply. */
    private final class Request implements ReplyHandler {
        private final AssignedPartition partition;
        private final int generation;
        private final boolean resolve;
        private final int maxBytes;
        private final boolean isToFollower;
        private final long sentNs = nowNs;
        private ReadReservations.@Nullable Reservation reservation;

        /** What was still reserved when the request ended. */
        private long reservedBytes;

        private long extraWaitNs;
        private boolean hasEnded;
        private boolean isCurrent;
        private boolean isOverdue;

        Request(AssignedPartition partition, int maxBytes, boolean isToFollower) {
            this.partition = partition;
            this.generation = partition.fetch.generation();
            this.resolve = partition.fetch.offset() < 0;
            this.maxBytes = maxBytes;
            this.isToFollower = isToFollower;
        }

        void leaveFollower(boolean wasSilent) {
            if (isToFollower) {
                partition.fetch.follower(config.clientRack()).avoid(wasSilent, nowNs);
            }
        }

        void onCorrupt(String text) {
            leaveFollower(false);
            onError(partition, isToFollower ? ErrorCode.NOT_LEADER : ErrorCode.CORRUPT_BATCH, text);
        }

        /** Returns false if a seek has abandoned the request. */
        private boolean end() {
            if (!hasEnded) {
                hasEnded = true;
                quiet.visit(partition);
                reservedBytes = reservation == null ? 0 : reservation.end();
                isCurrent = partition.fetch.onEnded(generation) && chunks.isOpen();
            }
            return isCurrent;
        }

        @Override
        public void onReply(Frame frame) {
            if (!end()) {
                return;
            }
            if (resolve) {
                onOffsets(partition, frame);
            } else {
                onRecords(partition, frame, this);
            }
        }

        @Override
        public long expectedWaitNs() {
            if (isToFollower) {
                return FOLLOWER_WAIT_NS;
            }
            return resolve ? 0 : Math.min(EXPECTED_WAIT_MAX_NS, maxWaitNs);
        }

        @Override
        public long extraWaitNs() {
            return extraWaitNs;
        }

        @Override
        public boolean hasMovedFrom(HostPort address) {
            isOverdue = true;
            return isToFollower || context.metadata().isLedElsewhere(partition.topic(), partition.partition(), address);
        }

        @Override
        public void onLost(String reason) {
            if (end()) {
                leaveFollower(isOverdue);
                onError(partition, ErrorCode.REQUEST_TIMED_OUT, reason);
            }
        }
    }
}
