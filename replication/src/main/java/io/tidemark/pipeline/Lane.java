package io.tidemark.pipeline;

import com.lmax.disruptor.EventPoller;
import io.tidemark.fetch.ConsumeService;
import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FollowerFetcher;
import io.tidemark.fetch.LoadScheduler;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.pipeline.append.AppendStage;
import io.tidemark.pipeline.append.FullLogs;
import io.tidemark.pipeline.completion.CompletionStage;
import io.tidemark.pipeline.completion.Rejections;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneConfig;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.progress.OffsetLookup;
import io.tidemark.pipeline.progress.ProducerTimers;
import io.tidemark.pipeline.progress.ProgressStage;
import io.tidemark.pipeline.progress.SyncQueue;
import io.tidemark.pipeline.progress.SyncRequests;
import io.tidemark.pipeline.request.BarrierService;
import io.tidemark.pipeline.request.Handshakes;
import io.tidemark.pipeline.request.LaneStatus;
import io.tidemark.pipeline.request.RequestDispatcher;
import io.tidemark.pipeline.ring.LaneRing;
import io.tidemark.pipeline.ring.LaneWaker;
import io.tidemark.pipeline.ring.SocketRing;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.text.LogText;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.transport.local.LocalAcceptor;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.WireFormatException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data path: connects the three stages and isolates their failures. Owned by the lane's thread.
 *
 * <p>Every event passes the stages in order, through one of two rings: {@link LaneRing} from other threads and {@link
 * SocketRing} from this one. All stages finish a batch of one ring before either ring is polled again, so each stage
 * sees a role change at the same position in the order of events.
 *
 * <p><b>Failures.</b> A log failure fences only its partition. A mapped-memory fault fences every log used in the
 * current batch of work. A request that fails before any change affects no other request. Any other failed allocation
 * restarts the lane ({@link LaneRestart}). A coordinator contains its own exceptions. Any other exception is a bug and
 * fences the lane permanently: pending and later requests fail with INTERNAL, and the conductor is notified.
 */
final class Lane implements LaneStatus, OffsetLookup.Requests {
    private static final Logger LOG = LoggerFactory.getLogger(Lane.class);
    /** Bounds the loop in {@link #onBatchEnd}, where each round fences at least one log. */
    private static final int FAULT_ROUNDS_MAX = 100_000;

    /** Bounds a wait so that deadline arithmetic cannot overflow. */
    private static final long PARK_MAX_NS = 3_600_000_000_000L;
    /** How soon the lane retries a fence or a restart that it could not finish for lack of memory. */
    private static final long RESET_RETRY_NS = 50_000_000L;

    private enum Stage {
        APPEND,
        PROGRESS,
        COMPLETION
    }

    final LoadScheduler loads;
    final LaneFaults faults;
    final BarrierService barriers;
    final FetchService fetches;

    private final LaneContext context;
    private final LaneRing ring;
    private final Transport transport;
    private final PartitionMap<LanePartition> partitions = new PartitionMap<>();
    private final PartitionMap<ServedPartition> served = new PartitionMap<>();

    private final FullLogs fullLogs;
    private final LaneRestart restart;
    private final LaneFence fence;
    private final RequestFailures requestFailures;
    private final LaneConnections connections;
    private final LocalAcceptor<InboundConnection> localClients;
    private final AppendStage append;
    private final ProgressStage progress;
    private final CompletionStage completion;
    private final Rejections rejections;
    private final ConsumeService consumes;
    private final FollowerFetcher fetcher;
    private final LaneService service;
    private final ProducerTimers producerTimers;
    private final Handshakes handshakes;
    private final RequestDispatcher dispatcher;
    private final EventPoller.Handler<ReplicationEvent> onAppend = this::pollAppend;
    private final EventPoller.Handler<ReplicationEvent> onProgress = handler(Stage.PROGRESS);
    private final EventPoller.Handler<ReplicationEvent> onCompletion = this::pollCompletion;
    private final SocketRing socketRing = new SocketRing(handler(Stage.APPEND), onProgress, handler(Stage.COMPLETION));
    private @Nullable Throwable fenceCause;
    private int ringHandled;
    private boolean hasJustParked;
    private boolean timeIsStale = true;
    private long nowNs;

    Lane(LaneContext context, LaneRing ring, Transport transport, SyncQueue sync, Executor loaders) {
        faults = new LaneFaults(context);
        fullLogs = new FullLogs(faults);
        this.context = context;
        this.ring = ring;
        this.transport = transport;
        LaneConfig config = context.config();
        restart = new LaneRestart(faults, context.conductor());
        fence = new LaneFence(context, () -> failEverything(ErrorCode.INTERNAL));
        requestFailures = new RequestFailures(config.brokerId());

        loads = new LoadScheduler(loaders, ring.waker()::signalAllWhenBlocking, this::nowNs, LOG::warn);
        fetches = new FetchService(served, faults, loads, context.counters().fetchReplies(), context.throttle());
        consumes = new ConsumeService(served, faults, loads, config.limits().parkedConsumesMax());
        connections = new LaneConnections(this, context, ring, fetches, consumes);
        localClients =
                new LocalAcceptor<>(connections::accept, transport.unwrap().replyMemory());
        barriers = new BarrierService(
                served, fetches, context.lease(), config.limits().parkedConsumesMax());
        fetcher = new FollowerFetcher(config.fetch(), transport, new ReplicaEvents(this, context, ring, socketRing));
        append = new AppendStage(partitions, served, context, faults, fullLogs);
        progress = new ProgressStage(
                partitions,
                fetches,
                consumes,
                fetcher,
                context,
                new SyncRequests(sync),
                new OffsetLookup(loads, this),
                faults);
        completion = new CompletionStage(connections::find, context, barriers::confirm);
        rejections = new Rejections(completion, consumes);
        service = context.service().create(context, transport, this::nowNs, this::led);
        producerTimers = new ProducerTimers(partitions, service, nowNs());
        handshakes = new Handshakes(this, context, partitions, fetches);
        dispatcher = new RequestDispatcher(this, context, partitions, handshakes, barriers, service, loads);
    }

    private @Nullable LedReplica led(PartitionId id) {
        LanePartition partition = partitions.get(id);
        PartitionLeader leader = partition == null ? null : partition.progress.leader();
        return partition == null || leader == null
                ? null
                : new LaneLedReplica(this, partition, leader, context.lease(), faults);
    }

    InetSocketAddress listen() {
        return connections.listen(transport);
    }

    /** Runs one duty cycle (sockets, ring, timers) and returns the work count. */
    int work() {
        ring.moved();
        timeIsStale = true;
        int work = guardedPoll();
        try {
            work += pollRing();
            work += localClients.removeClosed();
            work += onTime();
        } catch (OutOfMemoryError e) {
            restart.begin(e);
        }
        faults.forgetTouched();
        return work;
    }

    PartitionMap<LanePartition> partitions() {
        return partitions;
    }

    /** Waits for network activity or the next timer, and handles what arrives. */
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
                hasJustParked = true;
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
            return (hasJustParked ? transport.pollAfterPark() : transport.poll()) + service.poll();
        } catch (Throwable e) {
            onFailure(e);
            return 1;
        } finally {
            hasJustParked = false;
        }
    }

    /** Handles a bounded number of ring events and returns their count. */
    int pollRing() {
        ringHandled = 0;
        try {
            boolean polled = true;
            while (polled && ringHandled < context.config().limits().ringBatchMax()) {
                polled = ring.stages().poll(onAppend, onProgress, onCompletion);
            }
        } catch (Exception | OutOfMemoryError e) {
            onFailure(e);
        }
        if (ringHandled > 0) {
            onBatchEnd();
        }
        return ringHandled;
    }

    private boolean pollAppend(ReplicationEvent event, long sequence, boolean endOfBatch) {
        LocalMessage request = event.localRequest();
        if (request != null) {
            decodeLocal(request, event);
        }
        stage(Stage.APPEND, event);
        return ++ringHandled < context.config().limits().ringBatchMax()
                && !endOfBatch
                && RequestDispatcher.canBatch(request, ring.get(sequence + 1).localRequest());
    }

    private void decodeLocal(LocalMessage request, ReplicationEvent event) {
        InboundConnection source = localClients.handlerOf(request);
        if (source == null) {
            return;
        }
        try {
            decode(source, request.frame(), event);
        } catch (WireFormatException e) {
            LOG.warn("Closing the connection of an embedded client: {}", LogText.escape(e.getMessage()));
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
        LocalMessage request = event.localRequest();
        if (request != null) {
            localClients.release(request);
        }
        event.clear();
        return true;
    }

    private int onTime() {
        if (fenceCause == null ? restart.isUnfinished() : fence.isUnfinished()) {
            fence.resume();
            onBatchEnd();
            return 0;
        }
        long deadlineNs = deadlineNs();
        if (deadlineNs == Long.MAX_VALUE || nowNs() < deadlineNs) {
            return 0;
        }
        int work = 0;
        try {
            if (fenceCause == null) {
                fullLogs.onTime(nowNs());
                work += loads.poll();
                work += progress.onTime(nowNs());
                work += completion.onTime(progress.advanced(), nowNs());
                work += fetcher.onTime(nowNs());
                producerTimers.onTime(nowNs());
                work += service.onTime(nowNs());
            }
        } catch (Throwable e) {
            onFailure(e);
        }
        onBatchEnd();
        return work;
    }

    private long deadlineNs() {
        if (fenceCause != null) {
            return fence.isUnfinished() ? freshNowNs() + RESET_RETRY_NS : Long.MAX_VALUE;
        }
        if (restart.isUnfinished()) {
            return freshNowNs() + RESET_RETRY_NS;
        }
        long stagesNs = loads.hasResults()
                ? nowNs()
                : Math.min(Math.min(progress.deadlineNs(), completion.deadlineNs()), service.deadlineNs());
        return Math.min(
                Math.min(stagesNs, fetcher.deadlineNs()), Math.min(fullLogs.deadlineNs(), producerTimers.deadlineNs()));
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

    void runSocketEvent() {
        try {
            socketRing.publishAndDrain();
        } catch (Exception | OutOfMemoryError e) {
            onFailure(e);
        }
    }

    /** Appends the broker's own batch as for acks ALL, between events. Returns why that failed, or null. */
    @Nullable
    String appendInternal(LanePartition partition, DirectBuffer batch, int length) {
        ReplicationEvent event = socketRing.nextSlot();
        event.begin(EventType.PRODUCE, partition);
        event.produce.fill(batch, length, partition.progress.leaderEpoch());
        runSocketEvent();
        String failure = event.appendResult.hasGrown()
                ? null
                : Objects.requireNonNullElse(event.message(), event.code().text());
        event.clear();
        return failure;
    }

    @Override
    public void resume(Consumer<ReplicationEvent> request) {
        ReplicationEvent event = socketRing.nextSlot();
        request.accept(event);
        runSocketEvent();
        event.clear();
    }

    @Override
    public void reject(ReplicationEvent request) {
        rejections.reject(request);
    }

    private void stage(Stage stage, ReplicationEvent event) {
        if (fenceCause != null) {
            if (stage == Stage.COMPLETION) {
                rejections.reject(event);
            }
            return;
        }
        restart.beforeStage(event);
        try {
            switch (stage) {
                case APPEND -> runAppend(event);
                case PROGRESS -> runProgress(event);
                case COMPLETION -> completion.onEvent(event);
            }
        } catch (InternalError e) {
            onMemoryError(e);
            event.fail(ErrorCode.STORAGE_ERROR, null);
            if (stage == Stage.COMPLETION) {
                rejections.reject(event);
            }
        } catch (Throwable e) {
            onStageFailure(stage, event, e);
        }
    }

    private void runAppend(ReplicationEvent event) {
        LanePartition target = event.type() == EventType.PRODUCE && event.source() != null ? event.partition() : null;
        long endOffset = target == null ? -1 : target.log.logEndOffset();
        try {
            append.onEvent(event);
            // On a slow disk, a duty cycle that rolls many segments can last longer than the session TTL.
            ring.moved();
            restart.afterAppend(event);
        } catch (OutOfMemoryError | StackOverflowError | LinkageError e) {
            // If the log has grown, the producer table may lack the batch, and a rejection would not be enough.
            if (target != null && target.log.logEndOffset() == endOffset) {
                requestFailures.reject(event, e);
            } else if (e instanceof OutOfMemoryError memory) {
                restart.beginInAppend(event, memory);
            } else {
                throw e;
            }
        }
    }

    private void onStageFailure(Stage stage, ReplicationEvent event, Throwable cause) {
        InboundConnection source = event.source();
        if (source != null && (event.type() == EventType.CONSUME || event.type() == EventType.OFFSETS)) {
            event.drop();
            requestFailures.close(source, cause);
        } else if (cause instanceof OutOfMemoryError memory && stage != Stage.APPEND) {
            restart.begin(memory);
        } else {
            event.fail(ErrorCode.INTERNAL, null);
            fence(cause);
            if (stage == Stage.COMPLETION) {
                rejections.reject(event);
            }
        }
    }

    private void runProgress(ReplicationEvent event) {
        if (event.type() == EventType.CONSUME && event.hasFailed()) {
            rejections.reject(event);
            return;
        }
        if (event.type() == EventType.REGISTERED) {
            handshakes.onRegistered(event.command.self(), event.command.clusterId());
        } else if (event.type() == EventType.FENCE) {
            handshakes.onFence();
        }
        progress.onEvent(event, nowNs());
        faults.afterProgress(event);
        LanePartition partition = event.partition();
        if (partition == null) {
            return;
        }
        PartitionLeader leader = partition.progress.leader();
        TransactionMarker marker = event.appendResult.marker();
        if (event.stateChange.isNewRole() && leader != null) {
            service.onLeading(new LaneLedReplica(this, partition, leader, context.lease(), faults));
        } else if (marker != null) {
            service.onMarker(partition.id, marker);
        }
    }

    /** Does the work that the events since the last call have made due, and flushes the replies. */
    void onBatchEnd() {
        try {
            if (restart.isResetDue() && fenceCause == null) {
                reset();
            }
            completeBatch();
            restart.finish();
            connections.flushAll();
        } catch (OutOfMemoryError e) {
            restart.begin(e);
        }
    }

    boolean isResetDue() {
        return restart.isResetDue();
    }

    private void reset() {
        // Replies may be missing, and clients retry at once on a new connection.
        connections.closeAll();
        consumes.failAll(ErrorCode.COORDINATION_LOST);
        restart.beginReset();
        ReplicationEvent event = socketRing.nextSlot();
        event.begin(EventType.FENCE, null);
        runSocketEvent();
        event.clear();
    }

    private void completeBatch() {
        for (int round = 0; round < FAULT_ROUNDS_MAX; round++) {
            if (fenceCause == null && !restart.isResetDue()) {
                try {
                    // The progress stage sends the fetch replies, so the service's batches and the new rounds come
                    // before it. It can also raise high watermarks, so the replies that wait for those come after it.
                    service.beforeProgress();
                    barriers.startRounds();
                    progress.onBatchEnd(nowNs());
                    barriers.complete(nowNs());
                    service.afterProgress();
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
                LanePartition failed = faults.pollInto(faultEvent);
                LOG.warn(
                        "Taking the replica of {} on broker {} offline: its log failed",
                        failed.log.partition(),
                        context.config().brokerId(),
                        faultEvent.command.cause());
                runSocketEvent();
                faultEvent.clear();
            }
        }
    }

    @Override
    public boolean hasRoomForPending() {
        return completion.hasRoom();
    }

    @Override
    public @Nullable Throwable fenceCause() {
        return fenceCause;
    }

    /** The frame is valid only during the call. */
    void onFrame(InboundConnection connection, Frame frame) {
        if (connection.isClosed()) {
            return;
        }
        ReplicationEvent event = socketRing.nextSlot();
        try {
            decode(connection, frame, event);
            if (event.type() != EventType.NONE) {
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
        } catch (InternalError e) {
            onFailure(e);
            connection.closeAfterReply();
        } catch (Throwable e) {
            event.drop();
            requestFailures.close(connection, e);
        }
    }

    void onFailure(Throwable cause) {
        if (cause instanceof InternalError memory) {
            onMemoryError(memory);
        } else if (cause instanceof OutOfMemoryError memory) {
            restart.begin(memory);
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

    private void fence(Throwable cause) {
        if (fenceCause == null) {
            fenceCause = cause;
            fence.begin(cause);
        }
    }

    /** Returns false if it ran out of memory. */
    private boolean failEverything(ErrorCode code) {
        faults.clear();
        return LaneCleanup.run(
                context.config(),
                () -> completion.failAll(code),
                () -> consumes.failAll(code),
                () -> barriers.failAll(code),
                () -> loads.abortAll(code),
                service::close,
                fetches::closeAll,
                fetcher::onFence);
    }

    /** Fails pending requests with BROKER_CLOSING and closes the transport. */
    void close() {
        context.handoff().close(context.config().lane());
        if (fenceCause == null && !restart.isResetDue()) {
            LaneCleanup.run(context.config(), append::onClose, progress::onClose);
        }
        failEverything(ErrorCode.BROKER_CLOSING);
        connections.flushAll();
        LaneCleanup.run(context.config(), localClients::close);
        transport.close();
    }
}
