package io.tidemark.pipeline;

import com.lmax.disruptor.EventPoller;
import io.tidemark.fetch.ConsumeService;
import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FetchSession;
import io.tidemark.fetch.FollowedPartition;
import io.tidemark.fetch.FollowerFetcher;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.fetch.ReplicaSink;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.transport.local.LocalAcceptor;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import org.agrona.DirectBuffer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The wired data path: the three stages, what they share, and the guard around them. Owned by the lane's thread.
 *
 * <p>Every event passes the stages in order, through one of two rings: {@link LaneRing} from other threads and
 * {@link SocketRing} from this one. All stages finish a batch of one ring before either ring is polled again, so each
 * stage sees a role change at the same position in the order of events.
 *
 * <p><b>Failures.</b> A log that fails is fenced alone. An error of mapped memory fences each log that was used in
 * the current batch of work. Any other exception out of a stage closes the lane's fence for good: everything pending
 * and everything that comes later is answered with INTERNAL, and the conductor is told.
 */
final class Lane implements ReplicaSink {
    private static final Logger LOG = LoggerFactory.getLogger(Lane.class);
    /** Rounds of fencing failed logs and ending the batch that this causes; each round fences at least one. */
    private static final int FAULT_ROUNDS_MAX = 100_000;

    /** Longest wait without a timer; only so that no sum with the clock overflows. */
    private static final long PARK_MAX_NS = 3_600_000_000_000L;
    /** Time between two looks for producers that are idle for too long. */
    private static final long HOUR_NS = PARK_MAX_NS;

    private enum Stage {
        APPEND,
        PROGRESS,
        COMPLETION
    }

    private final LaneContext context;
    private final LaneRing ring;
    private final Transport transport;
    private final PartitionMap<LanePartition> partitions = new PartitionMap<>();
    private final PartitionMap<ServedPartition> served = new PartitionMap<>();
    private final Long2ObjectHashMap<InboundConnection> connections = new Long2ObjectHashMap<>();
    private final ArrayList<InboundConnection> toFlush = new ArrayList<>();
    private final LaneFaults faults = new LaneFaults();
    private final LocalAcceptor<InboundConnection> localClients =
            new LocalAcceptor<>(connection -> accept(connection, true));
    private final AppendStage append;
    private final ProgressStage progress;
    private final CompletionStage completion;
    private final FetchService fetches;
    private final ConsumeService consumes;
    private final FollowerFetcher fetcher;
    private final RequestDispatcher dispatcher;
    private final EventPoller.Handler<ReplicationEvent> onAppend = this::pollAppend;
    private final EventPoller.Handler<ReplicationEvent> onProgress = handler(Stage.PROGRESS);
    private final EventPoller.Handler<ReplicationEvent> onCompletion = this::pollCompletion;
    private final SocketRing socketRing = new SocketRing(handler(Stage.APPEND), onProgress, handler(Stage.COMPLETION));
    private @Nullable Throwable fenceCause;
    private int ringHandled;
    private boolean timeIsStale = true;
    private long nowNs;
    private long nextHourNs;

    /**
     * Wires a lane that does not listen yet.
     *
     * @param context what the lane is made with
     * @param ring to poll
     * @param transport the lane's network, opened by this thread
     * @param sync forces logs
     */
    Lane(LaneContext context, LaneRing ring, Transport transport, SyncAgent sync) {
        this.context = context;
        this.ring = ring;
        this.transport = transport;
        LaneConfig config = context.config();
        fetches = new FetchService(served, faults, context.counters().fetchReplies());
        consumes = new ConsumeService(served, faults, config.limits().parkedConsumesMax());
        fetcher = new FollowerFetcher(config.fetch(), transport, this);
        append = new AppendStage(partitions, served, context.lease(), context.counters(), faults);
        progress = new ProgressStage(partitions, fetches, consumes, fetcher, context, new SyncRequests(sync));
        completion = new CompletionStage(connections, context);
        dispatcher = new RequestDispatcher(this, context, partitions, fetches);
        nextHourNs = nowNs() + HOUR_NS;
    }

    /**
     * Begins to accept connections: lane 0 from the network, the others from lane 0.
     *
     * @return the address bound to; its port is 0 for all lanes but the first
     */
    InetSocketAddress listen() {
        LaneConfig config = context.config();
        context.doors().open(config.lane(), new ConnectionHandoff.Door(transport, this::accept));
        return config.lane() == 0
                ? transport.listen(config.host(), config.port(), this::accept)
                : InetSocketAddress.createUnresolved(config.host(), 0);
    }

    private InboundConnection accept(Connection connection) {
        return accept(connection, false);
    }

    private InboundConnection accept(Connection connection, boolean local) {
        return new InboundConnection(this, connection, context.config().limits().pendingPerConnectionMax(), local);
    }

    /**
     * One duty cycle: sockets, ring, timers.
     *
     * @return number of things done
     */
    int work() {
        ring.moved();
        timeIsStale = true;
        int work = guardedPoll();
        work += pollRing();
        work += localClients.removeClosed();
        work += onTime();
        faults.forgetTouched();
        return work;
    }

    /**
     * The partitions whose logs this lane has, in no particular order.
     *
     * @return the lane's own map; the lane's thread only
     */
    PartitionMap<LanePartition> partitions() {
        return partitions;
    }

    /** Waits for the network, at most until the next timer; what comes is handled as in {@link #work}. */
    void park() {
        LaneWaker waker = ring.waker();
        waker.beginSleep();
        if (pollRing() == 0 && !ring.isStopped()) {
            long deadlineNs = deadlineNs();
            long timeoutNs =
                    deadlineNs == Long.MAX_VALUE ? PARK_MAX_NS : Math.min(PARK_MAX_NS, deadlineNs - freshNowNs());
            timeIsStale = true;
            try {
                transport.park(timeoutNs);
            } catch (Throwable e) {
                onFailure(e);
            }
            timeIsStale = true;
        }
        waker.endSleep();
        ring.moved();
        faults.forgetTouched();
    }

    private int guardedPoll() {
        try {
            return transport.poll();
        } catch (Throwable e) {
            onFailure(e);
            return 1;
        }
    }

    /**
     * Handles a limited number of ring events.
     *
     * @return 0 if there was none
     */
    int pollRing() {
        ringHandled = 0;
        try {
            boolean polled = true;
            while (polled && ringHandled < context.config().limits().ringBatchMax()) {
                polled = ring.stages().poll(onAppend, onProgress, onCompletion);
            }
        } catch (Exception e) {
            onFailure(e);
        }
        if (ringHandled > 0) {
            onBatchEnd();
        }
        return ringHandled;
    }

    private boolean pollAppend(ReplicationEvent event, long sequence, boolean endOfBatch) {
        LocalMessage request = event.localRequest;
        if (request != null) {
            decodeLocal(request, event);
        }
        stage(Stage.APPEND, event);
        return ++ringHandled < context.config().limits().ringBatchMax()
                && !endOfBatch
                && canBatch(request, ring.get(sequence + 1).localRequest);
    }

    /**
     * A batch has only control events or only produce requests: the progress stage reads the log end when a role
     * changes, so no append may run ahead of that. Other requests share their decoders and pass one at a time.
     */
    private static boolean canBatch(@Nullable LocalMessage request, @Nullable LocalMessage next) {
        if (request == null || next == null) {
            return request == null && next == null;
        }
        return request.frame().templateId() == ProduceRequestDecoder.TEMPLATE_ID
                && next.frame().templateId() == ProduceRequestDecoder.TEMPLATE_ID;
    }

    private void decodeLocal(LocalMessage request, ReplicationEvent event) {
        InboundConnection source = localClients.handlerOf(request);
        if (source == null) {
            return;
        }
        try {
            decode(source, request.frame(), event);
        } catch (WireFormatException e) {
            LOG.warn("Closing the connection of an embedded client: {}", e.getMessage());
            source.closeAfterReply();
        }
    }

    private EventPoller.Handler<ReplicationEvent> handler(Stage stage) {
        return (event, sequence, endOfBatch) -> {
            stage(stage, event);
            return true;
        };
    }

    private boolean pollCompletion(ReplicationEvent event, long sequence, boolean endOfBatch) {
        stage(Stage.COMPLETION, event);
        if (event.localRequest != null) {
            localClients.release(event.localRequest);
        }
        event.clear();
        return true;
    }

    private int onTime() {
        long deadlineNs = deadlineNs();
        if (deadlineNs == Long.MAX_VALUE || nowNs() < deadlineNs) {
            return 0;
        }
        int work = 0;
        try {
            if (fenceCause == null) {
                work += progress.onTime(nowNs());
                work += completion.onTime(progress.advanced(), nowNs());
                work += fetcher.onTime(nowNs());
                if (nowNs() - nextHourNs >= 0) {
                    nextHourNs += HOUR_NS;
                    partitions.forEach(partition -> partition.handle.producers().onHour());
                }
            }
        } catch (Throwable e) {
            onFailure(e);
        }
        onBatchEnd();
        return work;
    }

    private long deadlineNs() {
        if (fenceCause != null) {
            return Long.MAX_VALUE;
        }
        long stagesNs = Math.min(progress.deadlineNs(), completion.deadlineNs());
        return Math.min(Math.min(stagesNs, fetcher.deadlineNs()), nextHourNs);
    }

    @Override
    public long nowNs() {
        if (timeIsStale) {
            timeIsStale = false;
            nowNs = context.clock().nanoTime();
        }
        return nowNs;
    }

    private long freshNowNs() {
        timeIsStale = true;
        return nowNs();
    }

    private void runSocketEvent() {
        try {
            socketRing.publishAndDrain();
        } catch (Exception e) {
            onFailure(e);
        }
    }

    private void stage(Stage stage, ReplicationEvent event) {
        if (fenceCause != null) {
            if (stage == Stage.COMPLETION) {
                refuse(event);
            }
            return;
        }
        try {
            switch (stage) {
                case APPEND -> append.onEvent(event);
                case PROGRESS -> runProgress(event);
                case COMPLETION -> completion.onEvent(event);
            }
        } catch (InternalError e) {
            onMemoryError(e);
            event.fail(ErrorCode.STORAGE_ERROR, null);
            if (stage == Stage.COMPLETION) {
                refuse(event);
            }
        } catch (Throwable e) {
            event.fail(ErrorCode.INTERNAL, null);
            fence(e);
            if (stage == Stage.COMPLETION) {
                refuse(event);
            }
        }
    }

    private void runProgress(ReplicationEvent event) {
        if (event.type == EventType.CONSUME && event.code != ErrorCode.NONE) {
            refuse(event);
            return;
        }
        if (event.type == EventType.REGISTERED && event.replica != null && event.text != null) {
            dispatcher.onRegistered(event.replica, event.text);
        } else if (event.type == EventType.FENCE) {
            dispatcher.onFence();
        }
        progress.onEvent(event, nowNs());
    }

    /** Answers a request that no stage answered. */
    private void refuse(ReplicationEvent event) {
        InboundConnection source = event.source;
        if (source == null || event.replied) {
            return;
        }
        ErrorCode code = event.code == ErrorCode.NONE ? ErrorCode.INTERNAL : event.code;
        switch (event.type) {
            case PRODUCE, OFFSETS -> completion.refuse(event, code, event.message);
            case CONSUME -> {
                event.replied = true;
                consumes.refuse(source, event.correlationId, code);
            }
            default -> source.closeAfterReply();
        }
    }

    @Override
    public void onBatchEnd() {
        for (int round = 0; round < FAULT_ROUNDS_MAX; round++) {
            if (fenceCause == null) {
                try {
                    progress.onBatchEnd(nowNs());
                    completion.onBatchEnd(progress.advanced(), nowNs());
                    fetcher.onBatchEnd(nowNs());
                } catch (Throwable e) {
                    onFailure(e);
                }
            }
            if (!faults.hasFailed()) {
                break;
            }
            while (faults.hasFailed()) {
                ReplicationEvent faultEvent = socketRing.nextSlot();
                faults.pollInto(faultEvent);
                LOG.error(
                        "a partition's log failed and is fenced on this broker: {}",
                        faultEvent.cause,
                        faultEvent.cause);
                runSocketEvent();
                faultEvent.clear();
            }
        }
        for (int i = 0; i < toFlush.size(); i++) {
            toFlush.get(i).flush();
        }
        toFlush.clear();
    }

    /**
     * Has a connection flushed at the end of the batch.
     *
     * @param connection that something was sent on
     */
    void flushLater(InboundConnection connection) {
        toFlush.add(connection);
    }

    /**
     * Whether one more produce request with acks ALL may wait.
     *
     * @return false at the limit
     */
    boolean hasRoomForPending() {
        return completion.hasRoom();
    }

    /**
     * Why the lane failed, once and for all.
     *
     * @return the cause, null while it works
     */
    @Nullable
    Throwable fenceCause() {
        return fenceCause;
    }

    /**
     * Takes an accepted connection, or closes it at the limit.
     *
     * @param connection that opened
     */
    void onAccepted(InboundConnection connection, boolean local) {
        // Remote clients must not be able to lock out the host.
        if (!local && connections.size() >= context.config().limits().connectionsMax()) {
            connection.connection().close();
            return;
        }
        connections.put(connection.connection().id(), connection);
    }

    /**
     * Handles a frame of an accepted connection.
     *
     * @param connection that it came on
     * @param frame valid during this call
     */
    void onFrame(InboundConnection connection, Frame frame) {
        if (connection.isClosed()) {
            return;
        }
        ReplicationEvent event = socketRing.nextSlot();
        try {
            decode(connection, frame, event);
            if (event.type != EventType.NONE) {
                runSocketEvent();
            }
        } finally {
            event.clear();
        }
    }

    private void decode(InboundConnection connection, Frame frame, ReplicationEvent event) {
        try {
            dispatcher.onFrame(connection, frame, event);
        } catch (WireFormatException e) {
            throw e;
        } catch (Throwable e) {
            onFailure(e);
            connection.closeAfterReply();
        }
    }

    /**
     * Forgets an accepted connection.
     *
     * @param connection that is closed
     */
    void onInboundClosed(InboundConnection connection) {
        connections.remove(connection.connection().id());
        consumes.onClosed(connection);
        FetchSession session = connection.session();
        if (session != null) {
            fetches.close(session);
        }
        boolean isOfBroker = session != null || connection.role() == Role.CONTROLLER;
        if (isOfBroker && !ring.isStopped()) {
            context.conductor().connectionLost(connection.broker(), connection.incarnation());
        }
    }

    @Override
    public boolean onData(
            FollowedPartition partition,
            DirectBuffer buffer,
            int index,
            int length,
            long highWatermark,
            long logStartOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_DATA, partition);
        event.buffer = buffer;
        event.index = index;
        event.length = length;
        event.highWatermark = highWatermark;
        event.logStartOffset = logStartOffset;
        return runReplica(event);
    }

    @Override
    public boolean onDiverged(FollowedPartition partition, int epoch, long endOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_DIVERGED, partition);
        event.divergingEpoch = epoch;
        event.divergingEndOffset = endOffset;
        return runReplica(event);
    }

    @Override
    public boolean onOutOfRange(FollowedPartition partition, long leaderLogStartOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_RESTART, partition);
        event.logStartOffset = leaderLogStartOffset;
        return runReplica(event);
    }

    @Override
    public void onNews(FollowedPartition partition, long highWatermark, long logStartOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_NEWS, partition);
        event.highWatermark = highWatermark;
        event.logStartOffset = logStartOffset;
        runReplica(event);
    }

    private ReplicationEvent replicaSlot(EventType type, FollowedPartition partition) {
        ReplicationEvent event = socketRing.nextSlot();
        event.type = type;
        event.partition = (LanePartition) partition.owner();
        return event;
    }

    private boolean runReplica(ReplicationEvent event) {
        runSocketEvent();
        boolean ok = event.code == ErrorCode.NONE && fenceCause == null;
        LanePartition partition = event.partition;
        if (partition != null && event.code == ErrorCode.CORRUPT_BATCH) {
            noteCorruption(partition, event.message);
        }
        event.clear();
        return ok;
    }

    /** A partition asks again ten times a second, which must not fill the host's disk: each doubling is told. */
    private static void noteCorruption(LanePartition partition, @Nullable String message) {
        if (Integer.bitCount(++partition.corruptReplies) == 1) {
            LOG.error(
                    "a leader sent a batch that cannot be appended: partition={}, times={}, {}; it is asked for"
                            + " again after a pause",
                    partition.id,
                    partition.corruptReplies,
                    message);
        }
    }

    @Override
    public void onLeaderLost(int broker, long incarnation) {
        if (!ring.isStopped()) {
            context.conductor().connectionLost(broker, incarnation);
        }
    }

    @Override
    public void onRejected(int broker, String text) {
        LOG.warn("a leader refuses this broker's connection: leader={}, {}", broker, text);
    }

    @Override
    public void onFailure(Throwable cause) {
        if (cause instanceof InternalError memory) {
            onMemoryError(memory);
        } else {
            fence(cause);
        }
    }

    private void onMemoryError(InternalError cause) {
        if (faults.hasTouched()) {
            faults.failTouched(cause);
        } else {
            fence(cause);
        }
    }

    /** Closes the fence, for good. */
    private void fence(Throwable cause) {
        if (fenceCause != null) {
            return;
        }
        fenceCause = cause;
        LOG.error("the lane failed and answers every request with an error from now on; restart the broker", cause);
        failEverything(ErrorCode.INTERNAL);
        context.conductor().laneFailed(cause);
    }

    private void failEverything(ErrorCode code) {
        faults.clear();
        guard(() -> completion.failAll(code));
        guard(() -> consumes.failAll(code));
        guard(fetches::closeAll);
        guard(fetcher::onFence);
    }

    /** State may be half-changed when the fence closes; what fails now must not keep the rest from being answered. */
    private static void guard(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            LOG.warn("a step of fencing the lane failed", e);
        }
    }

    /** Answers what is pending with BROKER_CLOSING and closes the network. */
    void close() {
        context.doors().close(context.config().lane());
        if (fenceCause == null) {
            guard(append::onClose);
        }
        failEverything(ErrorCode.BROKER_CLOSING);
        for (int i = 0; i < toFlush.size(); i++) {
            toFlush.get(i).flush();
        }
        toFlush.clear();
        guard(localClients::close);
        transport.close();
    }
}
