package io.tidemark.fetch;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.EpochHistory;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.ConnectionRefusedException;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import io.tidemark.wire.sbe.FetchRequestEncoder;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A follower's connection to one lane of a leader. Owned by the lane's thread.
 * <pre>
 * phase        event                        next
 * IDLE         registered, backoff expired  CONNECTING
 * CONNECTING   opened                       HANDSHAKING (Hello sent)
 * HANDSHAKING  successful HelloReply        FETCHING (full request sent)
 * any          closed, rejected, timed out  IDLE, backoff doubled
 * </pre>
 *
 * <p>While FETCHING, a request is always in flight. It lists only the partitions whose position changed. A change while
 * it is parked sends a second request that replaces it, so a new epoch never waits for a fetch to expire.
 *
 * <p>A fetch acknowledges everything below its offset. If the topic requires fsync, the partition is left out of
 * requests until its log is flushed.
 *
 * <p>A replica that is catching up <em>fetches ahead</em>: it requests the next batches before it appends those of a
 * reply, so that the leader sends while it writes. That request too acknowledges only the log end.
 */
final class LeaderConnection implements ConnectionHandler {
    /** Further partitions go into the next request. The leader parks only the last request of such a series. */
    static final int REQUEST_PARTITIONS_MAX = 10_000;

    private static final long NO_DEADLINE = Long.MAX_VALUE;
    private static final long NOT_RECEIVING = Long.MIN_VALUE;
    private static final long MILLISECOND_NS = 1_000_000L;
    private static final long CLEANED_CHECK_NS = 500 * MILLISECOND_NS;

    private enum Phase {
        IDLE,
        CONNECTING,
        HANDSHAKING,
        FETCHING
    }

    final int broker;
    final int lane;
    private final FollowerFetcher fetcher;
    private final FetchSize size;
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final ReplyApplier applier;
    private final PartitionMap<FollowedPartition> partitions = new PartitionMap<>();
    private final ArrayDeque<FollowedPartition> queued = new ArrayDeque<>();
    private final ArrayList<FollowedPartition> requested = new ArrayList<>();
    private final ArrayDeque<PartitionId> forgotten = new ArrayDeque<>();
    /** Forgotten partitions whose logs failed. They keep the connection open until the leader has replied. */
    private final Set<PartitionId> failedLogs = new HashSet<>();

    private final RoundConfirmations confirmations = new RoundConfirmations();
    private final ReplyTimer timer = new ReplyTimer();
    private long nextCleanedCheckNs = Long.MIN_VALUE;

    private @Nullable BrokerRegistration registration;
    private @Nullable Connection connection;
    private Phase phase = Phase.IDLE;
    private long incarnation = -1;

    private long backOffNs;
    private long dueNs;
    private int nextSequence;
    private long correlationId;
    private boolean replied;
    private boolean inRead;
    private int requestedBytes;

    LeaderConnection(FollowerFetcher fetcher, int broker, int lane) {
        this.fetcher = fetcher;
        this.broker = broker;
        this.lane = lane;
        this.size = new FetchSize(fetcher.config.maxBytes());
        this.applier = new ReplyApplier(fetcher, this, partitions);
        this.backOffNs = fetcher.config.backOffMinNs();
        this.dueNs = Long.MIN_VALUE;
    }

    /** Collects the partitions that now belong to another lane of the leader. */
    void addMovedTo(List<FollowedPartition> moved) {
        BrokerRegistration current = registration;
        if (current == null) {
            return;
        }

        partitions.forEach(partition -> {
            if (FollowerFetcher.laneOf(partition, current) != lane) {
                moved.add(partition);
            }
        });
    }

    boolean isUnused() {
        return partitions.size() == 0 && failedLogs.isEmpty();
    }

    /** Updates the leader's address and reconnects if it has restarted. Null means that it is not registered. */
    void onRegistration(@Nullable BrokerRegistration newRegistration, long nowNs) {
        registration = newRegistration;
        if (newRegistration == null) {
            return;
        }
        if (phase == Phase.FETCHING && newRegistration.incarnation() > incarnation) {
            close();
        }
        if (phase == Phase.IDLE) {
            backOffNs = fetcher.config.backOffMinNs();
            dueNs = nowNs;
        }
    }

    void add(FollowedPartition partition) {
        partitions.put(partition.id, partition);
        forgotten.remove(partition.id);
        failedLogs.remove(partition.id);
    }

    void remove(FollowedPartition partition) {
        partitions.remove(partition.id);
        // A leftover queue entry is skipped when the next request is built.
        partition.fetchQueued = false;
        if (phase == Phase.FETCHING) {
            forgotten.addLast(partition.id);
        }
    }

    /** Marks a partition that was just removed as failed. */
    void reportFailed(PartitionId id) {
        if (phase == Phase.FETCHING) {
            failedLogs.add(id);
        }
    }

    /** Queues the partition for the next request. */
    void enqueue(FollowedPartition partition) {
        if (!partition.fetchQueued) {
            queued.addLast(partition);
            partition.fetchQueued = true;
        }
    }

    /** Closes the connection. It is reopened after a backoff. */
    void close() {
        Connection current = connection;
        // Cleared first, so that onClosed ignores this close instead of reporting a lost leader.
        connection = null;
        if (current != null) {
            fail();
            current.close();
        }
    }

    /** Connects after a backoff, closes the connection after a timeout, and returns the work count. */
    int onTime(long nowNs) {
        Replica self = fetcher.self();
        BrokerRegistration target = registration;
        if (phase == Phase.IDLE) {
            if (self == null || target == null || nowNs < dueNs) {
                return 0;
            }
            phase = Phase.CONNECTING;
            dueNs = nowNs + fetcher.config.connectTimeoutNs() + fetcher.config.replyTimeoutNs();
            connection =
                    fetcher.transport.connect(target.host(), target.port(), fetcher.config.connectTimeoutNs(), this);
            return 1;
        }
        if (nowNs >= dueNs) {
            close();
            return 1;
        }
        return sendFetch(nowNs) ? 1 : 0;
    }

    long deadlineNs() {
        if (phase == Phase.IDLE && (fetcher.self() == null || registration == null)) {
            return NO_DEADLINE;
        }
        return dueNs;
    }

    void onBatchEnd(long nowNs) {
        if (!inRead) {
            sendFetch(nowNs);
        }
    }

    @Override
    public void onOpen(Connection opened) {
        Replica self = fetcher.self();
        if (opened != connection || self == null) {
            opened.close();
            return;
        }
        phase = Phase.HANDSHAKING;
        dueNs = fetcher.sink.nowNs() + fetcher.config.replyTimeoutNs();
        writer.hello()
                .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                .role((short) Role.FOLLOWER.code())
                .lane(lane)
                .brokerId(self.broker())
                .incarnation(self.incarnation())
                .controllerEpoch(-1)
                .clusterId(fetcher.clusterId());
        opened.send(writer.buffer(), 0, writer.length());
        opened.flush();
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        if (from != connection) {
            return;
        }
        inRead = true;
        try {
            if (phase == Phase.HANDSHAKING && frame.templateId() == HelloReplyDecoder.TEMPLATE_ID) {
                onHelloReply(from, frame);
            } else if (phase == Phase.FETCHING && frame.templateId() == FetchReplyDecoder.TEMPLATE_ID) {
                onFetchReply(frame);
            } else {
                throw new WireFormatException("unexpected message from a leader: broker=" + broker + ", phase=" + phase
                        + ", templateId=" + frame.templateId());
            }
        } catch (WireFormatException e) {
            throw e;
        } catch (Throwable e) {
            fetcher.sink.onFailure(e);
        }
    }

    @Override
    public void onReadComplete(Connection from) {
        inRead = false;
        if (from == connection) {
            if (phase == Phase.FETCHING && from.hasPartialFrame()) {
                onPartialReply();
            }
            sendFetch(fetcher.sink.nowNs());
        }
        fetcher.sink.onBatchEnd();
    }

    /** A reply that keeps arriving does not time out, however slow the link is. */
    private void onPartialReply() {
        if (timer.firstByteNs == NOT_RECEIVING) {
            timer.onFirstByte(fetcher.sink.freshNowNs());
        }
        dueNs = Math.max(dueNs, fetcher.sink.nowNs() + fetcher.config.replyTimeoutNs());
    }

    @Override
    public void onWritable(Connection from) {
        // Requests are small and at most two are in flight, so no flow control is needed.
    }

    @Override
    public void onClosed(Connection closed, @Nullable Throwable cause) {
        if (closed != connection) {
            return;
        }
        connection = null;
        BrokerRegistration target = registration;
        boolean wasFetching = phase == Phase.FETCHING;
        fail();
        if (wasFetching) {
            fetcher.sink.onLeaderLost(broker, incarnation);
        } else if (target != null && cause instanceof ConnectionRefusedException) {
            // Also report a leader that failed before this broker could connect.
            fetcher.sink.onLeaderLost(broker, target.incarnation());
        }
    }

    private void fail() {
        phase = Phase.IDLE;
        inRead = false;
        size.onDisconnected(timer.firstByteNs != NOT_RECEIVING);
        timer.firstByteNs = NOT_RECEIVING;
        forgotten.clear();
        failedLogs.clear();
        dueNs = fetcher.sink.nowNs() + backOffNs;
        backOffNs = Math.min(2 * backOffNs, fetcher.config.backOffMaxNs());
    }

    private void onHelloReply(Connection from, Frame frame) {
        HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        ErrorCode code = ErrorCode.of(reply.code());
        if (code != ErrorCode.NONE || reply.brokerId() != broker) {
            if (!code.retriable()) {
                reply.skipClusterId();
                fetcher.sink.onRejected(
                        broker,
                        "address=" + from.remoteAddress() + ", code=" + code + ", brokerId=" + reply.brokerId()
                                + ", message=" + reply.message());
            }
            from.skipAddress();
            close();
            return;
        }
        incarnation = reply.incarnation();
        phase = Phase.FETCHING;
        startSession();
    }

    private void startSession() {
        nextSequence = 0;
        replied = true;
        confirmations.clear();
        forgotten.clear();
        forgotten.addAll(failedLogs);
        partitions.forEach(this::enqueue);
    }

    private void onFetchReply(Frame frame) {
        FetchReplyDecoder reply = reader.fetchReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        long repliedId = reply.correlationId();
        boolean newest = repliedId == correlationId;
        replied |= newest;
        long receivedNs = fetcher.sink.freshNowNs();
        if (timer.firstByteNs == NOT_RECEIVING) {
            timer.onFirstByte(receivedNs);
        }
        long startNs = timer.firstByteNs;
        timer.firstByteNs = NOT_RECEIVING;
        if (newest) {
            size.onWait(startNs - timer.requestedAtNs, timer.otherWorkNs, startNs);
        }
        ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.INVALID_FETCH_SESSION) {
            // The leader also rejects the later requests of that session. Only the last reply starts a new one.
            if (newest) {
                startSession();
            }
            return;
        }
        if (code != ErrorCode.NONE) {
            fetcher.sink.onRejected(broker, "request=fetch, code=" + code);
            close();
            return;
        }
        backOffNs = fetcher.config.backOffMinNs();
        if (newest && forgotten.isEmpty()) {
            failedLogs.clear();
        }
        boolean hasDeferred = applier.apply(reply, frame, newest && mayFetchAhead());
        confirmations.onReply(reply, partitions);
        if (hasDeferred) {
            sendFetch(receivedNs);
            applier.appendDeferred(reader.fetchReply(frame.buffer(), frame.headerIndex(), frame.headerLength()), frame);
        }
        long nowNs = fetcher.sink.freshNowNs();
        fetcher.onAppended(nowNs - receivedNs);
        if (hasDeferred) {
            // Only the wait that remains is a reason for larger replies.
            timer.startWait(nowNs);
        }
        size.onReply(requestedBytes, frame.payloadLength(), nowNs - startNs, nowNs);
        if (nowNs >= nextCleanedCheckNs) {
            nextCleanedCheckNs = nowNs + CLEANED_CHECK_NS;
            partitions.forEach(LeaderConnection::reportIfCleaned);
        }
    }

    /** An unusual size is negotiated again for each request. */
    private boolean mayFetchAhead() {
        return requestedBytes == fetcher.config.maxBytes() && requestedBytes == size.bytes();
    }

    /** An idle partition is not listed in requests, so the leader would not learn its cleaned offset and log start. */
    private static void reportIfCleaned(FollowedPartition partition) {
        if (partition.cleanedOffset() != partition.reportedCleanedOffset
                || partition.log.logStartOffset() != partition.reportedLogStart) {
            partition.refetch();
        }
    }

    private boolean sendFetch(long nowNs) {
        Connection current = connection;
        Replica self = fetcher.self();
        if (phase != Phase.FETCHING
                || current == null
                || self == null
                || (!replied && queued.isEmpty() && forgotten.isEmpty() && confirmations.isEmpty())) {
            return false;
        }
        drainQueue();
        if (!replied && requested.isEmpty() && forgotten.isEmpty() && confirmations.isEmpty()) {
            return false;
        }
        int count = requested.size();
        int forgottenCount = Math.min(forgotten.size(), REQUEST_PARTITIONS_MAX);
        boolean more = !queued.isEmpty() || forgotten.size() > forgottenCount;
        int waitMs = more || size.tryProbe() ? 0 : fetcher.config.maxWaitMs();
        if (replied && !inRead) {
            // Otherwise a reply of the previous size may be on its way, or still in the buffer.
            requestedBytes = current.reserveReply(size.bytes());
        }
        FetchRequestEncoder request = writer.fetchRequest();
        request.correlationId(++correlationId)
                .brokerId(self.broker())
                .incarnation(self.incarnation())
                .sessionSequence(nextSequence++)
                .maxWaitMs(waitMs)
                .maxBytes(requestedBytes);
        FetchRequestEncoder.PartitionsEncoder group = request.partitionsCount(count);
        for (int i = 0; i < count; i++) {
            requested.get(i).requestId = correlationId;
            encode(group.next(), requested.get(i), nowNs);
        }
        FetchRequestEncoder.ForgottenEncoder forgottenGroup = request.forgottenCount(forgottenCount);
        for (int i = 0; i < forgottenCount; i++) {
            PartitionId id = forgotten.removeFirst();
            forgottenGroup
                    .next()
                    .topicIdHigh(id.topicId().getMostSignificantBits())
                    .topicIdLow(id.topicId().getLeastSignificantBits())
                    .partition(id.partition())
                    .logFailed((short) (failedLogs.contains(id) ? 1 : 0));
        }
        confirmations.drainTo(request);
        replied = false;
        dueNs = nowNs + waitMs * MILLISECOND_NS + fetcher.config.replyTimeoutNs();
        timer.startWait(fetcher.sink.freshNowNs());
        current.send(writer.buffer(), 0, writer.length());
        current.flush();
        return true;
    }

    private void drainQueue() {
        requested.clear();
        while (!queued.isEmpty() && requested.size() < REQUEST_PARTITIONS_MAX) {
            FollowedPartition partition = queued.removeFirst();
            if (partition.leader == this && partition.fetchQueued) {
                partition.fetchQueued = false;
                // Checked here instead of in enqueue, because the log can grow while the partition is queued (R7a).
                partition.held = partition.needsFsyncBeforeFetch();
                if (!partition.held && !partition.isTruncating) {
                    requested.add(partition);
                }
            }
        }
    }

    private void encode(FetchRequestEncoder.PartitionsEncoder entry, FollowedPartition partition, long nowNs) {
        UUID topicId = partition.id.topicId();
        int lastEpoch = LogEpochs.lastBatchEpoch(partition.log);
        long logEndOffset = partition.log.logEndOffset();
        partition.requestedOffset = Math.max(logEndOffset, partition.ahead.deferredEnd);
        partition.ahead.isRequested = partition.requestedOffset > logEndOffset;
        partition.reportedCleanedOffset = partition.cleanedOffset();
        // Read before the eviction, which is known before it raises the log start.
        partition.reportedLogStart = partition.log.logStartOffset();
        entry.topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(partition.id.partition())
                .leaderEpoch(partition.leaderEpoch)
                .fetchOffset(logEndOffset)
                .readOffset(partition.requestedOffset)
                .flushedOffset(partition.log.flushedOffset())
                .cleanedOffset(partition.reportedCleanedOffset)
                .logStartOffset(partition.reportedLogStart)
                .yieldsAboveBytes(partition.yieldsAboveBytes(registration == null ? null : registration.retention()))
                .limitBytes(partition.log.replica().retention().limitBytes())
                .diskFull((short) (partition.isDiskFull ? 1 : 0))
                .hasReaders((short) (partition.reads().onFetch(nowNs) ? 1 : 0))
                .lastFetchedEpoch(lastEpoch < 0 ? EpochHistory.NO_EPOCH : lastEpoch);
    }

    /** Measures the wait for a reply, from which {@link FetchSize} estimates the round trip. */
    private final class ReplyTimer {
        private long requestedAtNs;
        private long appendNsAtRequest;
        private long otherWorkNs;
        private long firstByteNs = NOT_RECEIVING;

        void startWait(long nowNs) {
            requestedAtNs = nowNs;
            appendNsAtRequest = fetcher.appendNs();
        }

        void onFirstByte(long nowNs) {
            firstByteNs = nowNs;
            otherWorkNs = fetcher.appendNs() - appendNsAtRequest;
        }
    }
}
