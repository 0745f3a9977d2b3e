package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerProfile;
import io.tidemark.conductor.session.LeaseHolder;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.context.ConductorProxy;
import io.tidemark.pipeline.context.DiskShortage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/**
 * The thread that runs the {@link ControlPlane}, and the entry point for all other threads. Their calls, coordination
 * results and watch events arrive through one bounded queue.
 *
 * <p>After a permanent failure (a duplicate broker id, a failed lane) the broker fences its lanes and deregisters, so
 * that other brokers take over.
 *
 * <p><b>Threading:</b> any thread may call the methods of {@link ConductorProxy}, {@link #image}, {@link #lease},
 * {@link #started}, {@link #catchUp}, {@link #counters}, {@link #lastFailure} and {@link #resign}. The others belong to
 * the agent's thread unless documented otherwise.
 */
public final class ConductorAgent implements Agent, ConductorProxy {
    private final ConductorContext context;
    private final ConductorState state;
    private final ConductorQueue queue;
    private final ConductorEventLogger log;
    private final ConductorWatchdog watchdog;
    private final CatchUp catchUp;
    private final FirstFailure failure;
    private final String laneFailure;
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final AtomicInteger forwarded = new AtomicInteger();
    private volatile List<LaneAgent> lanes = List.of();
    private int port;
    private volatile @Nullable Endpoint kafka;
    private volatile Supplier<StorageReport.Disk> disk = () -> StorageReport.Disk.UNKNOWN;
    private volatile Supplier<Optional<DiskShortage>> diskShortage = Optional::empty;

    /** Each lane writes its own entry. */
    private final Map<Integer, Map<UUID, SlowestGroup>> slowestGroups = new ConcurrentHashMap<>();

    /** Created by {@link #onStart}, because its transport must be opened on the agent's thread. */
    private @Nullable ControlPlane plane;

    private volatile StartStep startStep = StartStep.REGISTER;
    private boolean hasJoined;
    private boolean isFailed;
    private boolean isFailureLogged;
    private boolean hasStoppedServing;

    public ConductorAgent(ConductorContext context) {
        this.context = context;
        this.state = ConductorState.create(context, reason -> fail(reason, null));
        this.queue = state.queue();
        this.log = state.log();
        this.failure = context.observer().firstFailure();
        this.laneFailure = "the lane has failed";
        this.watchdog = new ConductorWatchdog(this, queue::drains, context, state.lease(), log);
        this.catchUp = new CatchUp(context.identity().brokerId(), this::replicaSizes);
    }

    /** Sets the lanes and the advertised port. Must be called before the agent's thread starts. */
    public void attach(List<LaneAgent> agents, int advertisedPort) {
        lanes = List.copyOf(agents);
        port = advertisedPort;
    }

    /** Adds the Kafka address to the registration. Must be called before the agent's thread starts. */
    public void advertiseKafka(Endpoint endpoint) {
        kafka = endpoint;
    }

    /** Sets the sources of the disk's state, which must be thread-safe and must not block. */
    public void useDiskSpace(Supplier<StorageReport.Disk> space, Supplier<Optional<DiskShortage>> shortage) {
        disk = space;
        diskShortage = shortage;
    }

    @Override
    public Optional<DiskShortage> diskShortage() {
        return diskShortage.get();
    }

    @Override
    public void onSlowestGroups(int lane, Map<UUID, SlowestGroup> groups) {
        slowestGroups.put(lane, groups);
    }

    /** Returns the group that holds the most records in the partitions that one of the lanes leads. Thread-safe. */
    public Optional<SlowestGroup> slowestGroup(UUID topicId) {
        return slowestGroups.values().stream()
                .flatMap(groups -> Stream.ofNullable(groups.get(topicId)))
                .max(Comparator.comparingLong(SlowestGroup::records));
    }

    public int brokerId() {
        return context.identity().brokerId();
    }

    public ClusterImage image() {
        return state.view().image();
    }

    /** Thread-safe. */
    public List<Integer> silentInOutage() {
        return state.view().silentInOutage();
    }

    public LeaseHolder lease() {
        return state.lease();
    }

    /** Closes the session if this agent is stalled. One other thread calls this many times per second. */
    public void checkLiveness(long nowNs) {
        watchdog.check(nowNs);
    }

    /** Completes when the broker has its roles, or waits for a repair; fails if it cannot join the cluster. */
    public CompletionStage<Void> started() {
        return started;
    }

    /** Returns what {@link #started} waits for. Thread-safe. */
    public StartStep startStep() {
        return startStep;
    }

    /** Returns whether the broker has caught up since its start. */
    public CatchUp.Status catchUp() {
        return catchUp.status();
    }

    /** Returns the size in bytes of each log on this broker. Thread-safe. */
    public Map<PartitionId, Long> replicaSizes() {
        Map<PartitionId, Long> sizes = new HashMap<>();
        lanes.forEach(lane -> lane.addReplicaSizes(sizes));
        return sizes;
    }

    @Override
    public StorageReport storage() {
        Map<PartitionId, Long> sizes = replicaSizes();
        RetentionRules retention = context.identity().retention();
        return new StorageReport(
                sizes.values().stream().mapToLong(Long::longValue).sum(),
                disk.get(),
                retention.ageMaxMs(),
                retention.bytesMax(),
                Objects.toString(kafka, ""),
                sizes);
    }

    /**
     * Starts a controlled shutdown. The handover of partitions may use half of the close timeout.
     *
     * @return completes when the registration is removed; fails if it remains until the session expires
     */
    public CompletionStage<Void> resign() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        queue.execute(() -> plane().resign(result));
        return result;
    }

    public Map<String, Long> counters() {
        return log.counters();
    }

    /** Returns the last coordination error, for the message of a start timeout; empty if there was none. */
    public String lastFailure() {
        return log.lastFailure();
    }

    public boolean isFailed() {
        return isFailed;
    }

    @Override
    public String roleName() {
        return context.name();
    }

    @Override
    public void onStart() {
        if (lanes.isEmpty()) {
            throw new IllegalStateException("the conductor was started before its lanes: name=" + context.name());
        }
        BrokerProfile profile = context.identity().profile(port, lanes.size(), kafka);
        plane = new ControlPlane(state, lanes, profile);
        watchdog.watch(plane.session());
    }

    @Override
    public int doWork() {
        stopIfFailed();
        ControlPlane current = plane();
        int count = current.poll();
        if (queue.hasOverflowed() && !isFailed) {
            fail("the conductor's command queue was full: capacity=" + ConductorQueue.CAPACITY, null);
        }
        count += current.tick();
        if (!hasJoined) {
            startStep = current.startStep();
        }
        if (!hasJoined && startStep == StartStep.DONE) {
            hasJoined = true;
            state.view().publish();
            // A broker without replicas is ready when its start returns.
            checkCatchUp(current);
            started.complete(null);
        } else if (hasJoined && current.isServing()) {
            checkCatchUp(current);
        } else if (current.repair().isLate()) {
            started.complete(null);
        }
        return count;
    }

    private void checkCatchUp(ControlPlane current) {
        catchUp.tick(image(), state.lease().incarnation(), current.nowNs());
    }

    /** Ends the current or the next {@link #park}. Thread-safe. */
    public void wakeUp() {
        queue.wakeAgent();
    }

    /** Blocks until there is work. Called by the idle strategy. */
    public void park() {
        plane().park();
    }

    @Override
    public void onClose() {
        state.lease().end();
        queue.close();
        started.completeExceptionally(new IllegalStateException("the broker was closed while it started"));
        if (plane != null) {
            plane.close();
        }
        log.flush();
    }

    /** Fails the broker permanently. Called by the error handler on the agent's thread, and can be repeated. */
    public void fail(String reason, @Nullable Throwable cause) {
        failure.record(reason, cause);
        try {
            context.observer().failed(reason, cause);
        } finally {
            stopIfFailed();
        }
    }

    /**
     * Fails the broker from any thread, even if this call runs out of memory. Notifies the observer directly, because
     * the conductor may have stopped.
     */
    public void threadFailed(String reason, Throwable cause) {
        failure.record(reason, cause);
        context.observer().failed(reason, cause);
        queue.execute(this::stopIfFailed);
    }

    /** If this runs out of memory, the next cycle repeats it. */
    private void stopIfFailed() {
        if (!failure.isRecorded() || hasStoppedServing) {
            return;
        }
        isFailed = true;
        hasStoppedServing = true;
        state.lease().end();
        try {
            stopServing(failure.text(), failure.cause());
        } catch (RuntimeException | Error thrown) {
            hasStoppedServing = !Runner.isOutOfMemory(thrown);
            throw thrown;
        }
    }

    private void stopServing(String reason, @Nullable Throwable cause) {
        try {
            context.observer().failed(reason, cause);
            if (!isFailureLogged && !started.completeExceptionally(new IllegalStateException(reason, cause))) {
                log.brokerFailed(reason, cause);
            }
            isFailureLogged = true;
        } finally {
            if (plane != null) {
                plane.abort(reason);
            }
        }
    }

    @Override
    public void proposeIsr(PartitionId id, PartitionState proposed, Map<Integer, String> shrinkReasons) {
        queue.execute(() -> {
            log.changes().isrProposed(id, proposed, shrinkReasons);
            plane().proposeIsr(id, proposed);
        });
    }

    @Override
    public boolean forward(int lane, long connectionId, int templateId, byte[] header) {
        // No peer can fill the command queue. Brokers have twice the limit of clients, so that 4,096 waiting admin
        // requests cannot keep out the controller's update in a failover.
        if (forwarded.get() >= (ControlRequests.isFromBroker(templateId) ? 2 : 1) * FORWARDED_MAX) {
            log.requestDropped();
            return false;
        }
        queue.execute(() -> {
            forwarded.decrementAndGet();
            if (plane().isServing()) {
                plane().handle(lane, connectionId, templateId, header);
            }
        });
        forwarded.incrementAndGet();
        return true;
    }

    @Override
    public void laneReset(OutOfMemoryError cause) {
        ifServing(current -> current.registrationGone("a lane ran out of memory: cause=" + cause));
    }

    @Override
    public void connectionLost(int broker, long incarnation) {
        ifServing(current -> current.connectionLost(broker, incarnation));
    }

    @Override
    public void laterEpochSeen(PartitionId id, int leaderEpoch) {
        state.missedElections().report(id, leaderEpoch);
    }

    @Override
    public List<Replica> unheard() {
        return state.view().unheard();
    }

    @Override
    public void partitionFailed(PartitionId id, Throwable cause) {
        ifServing(current -> current.logFailed(id, cause));
    }

    @Override
    public void laneFailed(Throwable cause) {
        threadFailed(laneFailure, cause);
    }

    /** Queues a command that is skipped if the broker has failed or deregistered by the time it runs. */
    private void ifServing(Consumer<ControlPlane> command) {
        queue.execute(() -> {
            if (plane().isServing()) {
                command.accept(plane());
            }
        });
    }

    private ControlPlane plane() {
        return Objects.requireNonNull(plane, "the conductor was not started");
    }
}
