package io.tidemark.conductor;

import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.StateReader;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.ControllerContext;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.failure.ControllerEviction;
import io.tidemark.conductor.failure.FailureDetector;
import io.tidemark.conductor.failure.IsolatedLeaders;
import io.tidemark.conductor.failure.PeerContext;
import io.tidemark.conductor.failure.ReplacementDetector;
import io.tidemark.conductor.failure.SilenceDetector;
import io.tidemark.conductor.session.BrokerProfile;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.ControlledShutdown;
import io.tidemark.conductor.session.MoveParticipant;
import io.tidemark.conductor.session.ReturningBrokers;
import io.tidemark.conductor.session.RollbackDetector;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Watch;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Successors;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.event.IsrOutcome;
import io.tidemark.transport.Transport;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates, runs and closes every part of the conductor that uses the coordination store: the session, the metadata
 * reader, the ISR writer, the controller and the failure detector. The constructor shows how they are connected.
 *
 * <p>A part is created after those that it calls. The few calls in the other direction pass through {@link
 * #registrationGone}, {@link #connectionLost}, {@link #repairNeeded} and {@link #attemptFailed}.
 */
final class ControlPlane
        implements ControlledShutdown.Host, RollbackDetector.Events, IsrProposals.Events, AutoCloseable {
    private static final int COMMANDS_PER_CYCLE = 256;
    private static final long SAMPLE_INTERVAL_NS = 1_000_000_000L;
    private static final long PARK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PARK_BUSY_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private final ConductorState state;
    private final ConductorEventLogger log;
    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Transport transport;
    private final Lanes lanes;
    private final LaneWatchdog laneWatchdog;
    private final RoleDriver roles;
    private final MetadataApplier metadata;
    private final FailedReplicas failedReplicas;
    private final RollbackDetector rollbacks;
    private final StoreRepair repair;
    private final IsrProposals proposals;
    private final HandoverRequests handovers;
    private final ControllerDriver controller;
    private final OutdatedBrokers outdated;
    private final PeerListener peerListener;
    private final ControllerEviction eviction;
    private final FailureDetector detector;
    private final SilenceDetector silence;
    private final IsolatedLeaders isolatedLeaders;
    private final Incarnations incarnations;
    private final BrokerSession session;
    private final ReplacementDetector replacement;
    private final MoveParticipant moves;
    private final ControlledShutdown shutdown;
    private final ClusterThrottle throttle;
    private final ControlRequests requests;
    private final Watch brokersWatch;
    private boolean isServing = true;
    private long nowNs;
    private long sampleAtNs = Long.MIN_VALUE;

    /** Opens the transport and the watches. */
    ControlPlane(ConductorState state, List<LaneAgent> agents, BrokerProfile profile) {
        ConductorContext context = state.context();
        ConductorContext.Identity self = context.identity();
        MaintenanceAgent disk = context.maintenance();
        ConductorQueue queue = state.queue();
        ClusterView view = state.view();
        int brokerId = self.brokerId();
        this.state = state;
        log = state.log();
        coordination = context.coordination();
        calls = new CoordinationCalls(queue);
        nowNs = context.nanoClock().nanoTime();
        transport = context.transports().open(context.name());
        queue.wakeUp(transport::wakeUp);
        Handshakes handshakes = new Handshakes(brokerId);
        lanes = new Lanes(agents.stream().map(LaneAgent::proxy).toList());
        laneWatchdog = new LaneWatchdog(agents, state.context(), log);

        roles = new RoleDriver(brokerId, calls, disk, lanes, log, context.observer());
        metadata = newMetadataApplier(brokerId, disk);
        metadata.begin(nowNs);
        PartitionStore partitions = new PartitionStore(calls, coordination);
        failedReplicas = new FailedReplicas(view, roles, partitions, disk);
        failedReplicas.onWritten(metadata::partitionSeen);
        rollbacks = new RollbackDetector(brokerId, coordination, calls, disk, metadata::trustedStates, this);
        repair = new StoreRepair(state, roles);
        roles.onNameTaken(metadata::readAgain);
        roles.onChange(rollbacks::changed);
        proposals = new IsrProposals(coordination, calls, view, context.random(), this);
        handovers = new HandoverRequests(view, roles, lanes, partitions, metadata::partitionSeen, nowNs);

        controller = new ControllerDriver(
                brokerId,
                newControllerContext(handshakes),
                new ControllerListener(this, metadata, roles, disk, context.throttle(), log));
        log.silenceLimit(self.silenceMaxNs());

        incarnations = new Incarnations(
                state, lanes, handshakes, roles, metadata, proposals, controller, rollbacks, repair, transport, this);
        session = new BrokerSession(coordination, calls, disk, profile, context.random(), incarnations);
        moves = new MoveParticipant(context.stores(), coordination, session, queue, incarnations);
        shutdown = new ControlledShutdown(brokerId, self.leaveTimeout().toNanos(), view, session, calls, this);

        ReturningBrokers returning = new ReturningBrokers(state.lease(), self.sessionTtl());
        outdated = new OutdatedBrokers(log);
        peerListener = new PeerListener(state, lanes, metadata, controller, session, moves, returning, outdated, this);
        eviction = new ControllerEviction(coordination, calls, peerListener);
        detector = new FailureDetector(transport, handshakes, view, controller, eviction, peerListener);
        PeerContext peers = new PeerContext(transport, handshakes, view, eviction);
        silence = new SilenceDetector(peers, self.silenceMaxNs(), peerListener, nowNs);
        isolatedLeaders = new IsolatedLeaders(peers, coordination, calls, peerListener, nowNs);
        replacement = new ReplacementDetector(peers, self.sessionTtl(), session::endLapse);

        throttle = new ClusterThrottle(context, queue, log);
        requests = new ControlRequests(
                brokerId,
                self.topicDefaults(),
                new RequestTargets(this, state, lanes, roles, metadata, controller, detector, throttle));
        brokersWatch = BrokersWatch.open(coordination, brokerId, queue, peerListener);
    }

    private ControllerContext newControllerContext(Handshakes handshakes) {
        ConductorContext context = state.context();
        return new ControllerContext(
                coordination,
                state.queue(),
                state.view(),
                context.controller(),
                context.random(),
                transport,
                handshakes,
                context.epochClock(),
                context.identity().isDeletionAllowed());
    }

    private MetadataApplier newMetadataApplier(int brokerId, MaintenanceAgent disk) {
        return new MetadataApplier(
                state,
                new StateReader(coordination, state.queue(), log::malformedValue),
                roles,
                new StrayLogReconciler(brokerId, coordination, calls, disk, roles, log),
                new MovedReplicas(brokerId, coordination, calls, roles, log));
    }

    /** Starts a cycle: reads the clock, and handles queued commands and network events. */
    int poll() {
        nowNs = state.context().nanoClock().nanoTime();
        log.changes().tick(nowNs, coordination, calls);
        return state.queue().drain(COMMANDS_PER_CYCLE) + transport.poll();
    }

    /** Ends a cycle: runs the timers, publishes the cluster image and delivers commands to the lanes. */
    int tick() {
        // Also after a failure, which must end a handover in progress.
        int count = shutdown.tick(nowNs);
        if (isServing) {
            repair.tick(nowNs);
            count += repair.isActive() ? 0 : laneWatchdog.tick(session, nowNs);
            peerListener.applyBrokers();
            count += moves.tick(nowNs);
            count += proposals.tick(nowNs);
            handovers.tick(nowNs);
            count += controller.tick(nowNs);
            count += detector.tick(nowNs);
            silence.tick(nowNs);
            isolatedLeaders.tick(nowNs);
            if (session.registration() != null) {
                outdated.tick(eviction, nowNs);
            }
            replacement.tick(state.lease().isLapsed(), nowNs);
            count += metadata.tick(nowNs);
            count += state.missedElections().tick(metadata, nowNs);
            count += failedReplicas.tick(nowNs);
            count += rollbacks.tick(session.registration(), nowNs);
            count += state.view().publish() ? 1 : 0;
            sampleCopies();
        }
        return count + lanes.drain();
    }

    private void sampleCopies() {
        if (nowNs >= sampleAtNs) {
            sampleAtNs = nowNs + SAMPLE_INTERVAL_NS;
            log.copies(roles.copiedOffsets(), state.context().throttle().waitNs(nowNs));
        }
    }

    void park() {
        boolean isBusy = lanes.waiting() > 0
                || proposals.openCount() > 0
                || controller.isBusy()
                || detector.isBusy()
                || shutdown.isInFlight()
                || (session.state() == BrokerSession.State.WAITING && !repair.isActive());
        transport.park(isBusy ? PARK_BUSY_NS : Math.min(PARK_NS, silence.parkMaxNs()));
    }

    /** Returns the first step that is missing until the broker is registered, knows the cluster and has its roles. */
    StartStep startStep() {
        if (session.registration() == null) {
            return session.hasRegistered() ? StartStep.REGISTER_AGAIN : StartStep.REGISTER;
        }
        if (!state.view().areBrokersKnown()) {
            return StartStep.READ_BROKERS;
        }
        if (!state.view().areTopicsKnown()) {
            return StartStep.READ_TOPICS;
        }
        if (!rollbacks.hasWritten()) {
            return StartStep.WRITE_CHECKPOINT;
        }
        return roles.isSettled() ? StartStep.DONE : StartStep.OPEN_LOGS;
    }

    /** Returns false after a permanent failure, and after the handover of a controlled shutdown. */
    boolean isServing() {
        return isServing;
    }

    /** Returns the time at the start of this cycle. */
    long nowNs() {
        return nowNs;
    }

    BrokerSession session() {
        return session;
    }

    void proposeIsr(PartitionId id, PartitionState proposed) {
        proposals.propose(id, proposed, nowNs);
    }

    @Override
    public void decided(PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored) {
        lanes.send(id, lane -> lane.isrResult(id, proposed, outcome, stored));
    }

    @Override
    public void partitionSeen(StoredPartition partition) {
        metadata.partitionSeen(partition);
    }

    void handle(int lane, long connectionId, int templateId, byte[] request) {
        requests.handleOrClose(lanes.addressOf(lane, connectionId), templateId, request, log::requestFailed);
    }

    void logFailed(PartitionId id, Throwable cause) {
        metadata.logFailed(id, cause);
    }

    void connectionLost(int broker, long incarnation) {
        detector.connectionLost(broker, incarnation, nowNs);
        isolatedLeaders.connectionLost(broker);
    }

    /** Ends the incarnation. The broker then registers again. */
    @Override
    public void registrationGone(String reason) {
        session.lose(reason);
    }

    StoreRepair repair() {
        return repair;
    }

    @Override
    public void repairNeeded(String clusterId, Optional<String> evidence) {
        session.lose("the coordination store needs a repair");
        metadata.close();
        rollbacks.repairBegun();
        repair.begin(clusterId, evidence);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        log.attemptFailed(cause);
        rollbacks.checkSoon();
    }

    /** Starts a controlled shutdown, which calls {@link #leaving} and then {@link #end}. */
    void resign(CompletableFuture<Void> result) {
        shutdown.begin(nowNs, result);
    }

    @Override
    public void leaving() {
        log.leaving();
        moves.abort("is shutting down");
        proposals.registration(null);
        controller.stopCampaigning();
    }

    @Override
    public Optional<Successors> prepareHandover(PartitionId id, PartitionState led) {
        return handovers.prepare(id, led, nowNs);
    }

    @Override
    public CompletionStage<Void> end() {
        isServing = false;
        state.context().observer().stopping();
        incarnations.end("the broker is shutting down");
        // Closing the session also removes the controller key.
        return session.close().runAfterBoth(rollbacks.flush(), () -> {});
    }

    /** Stops serving and deregisters without a handover. */
    void abort(String reason) {
        isServing = false;
        try {
            incarnations.end(reason);
        } finally {
            // Deregister even if the cleanup throws, so that the cluster stops relying on this broker.
            calls.then(session.close(), done -> {}, log::deregistrationFailed);
        }
    }

    /** Closes the watches and the transport. The coordination client stays open. */
    @Override
    public void close() {
        controller.lost("the conductor is stopping");
        moves.close();
        metadata.close();
        brokersWatch.close();
        throttle.close();
        detector.close();
        transport.close();
    }
}
