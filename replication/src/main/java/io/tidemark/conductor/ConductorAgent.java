package io.tidemark.conductor;

import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.StateReader;
import io.tidemark.conductor.cluster.VersionedRecord;
import io.tidemark.conductor.controller.ControllerContext;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.failure.FailureDetector;
import io.tidemark.conductor.session.BrokerProfile;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.ControlledShutdown;
import io.tidemark.conductor.session.LeaseHolder;
import io.tidemark.conductor.session.Registration;
import io.tidemark.conductor.session.RollbackDetector;
import io.tidemark.controller.BrokerRegistration;
import io.tidemark.controller.ClusterImage;
import io.tidemark.controller.LogEnd;
import io.tidemark.controller.TopicState;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.ConductorProxy;
import io.tidemark.pipeline.IsrOutcome;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.transport.Transport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/**
 * The agent that talks to the coordination service: it keeps the broker registered, gives the lane its roles, writes
 * ISR changes, and is controller when it was elected. It wires small parts together, each of which decides one thing;
 * what happens on other threads (results of coordination calls, watches, requests that the lane forwards) comes in by
 * one bounded queue.
 *
 * <p>When the registration is lost, everything that rests on it ends first (the lease, the office, proposals, roles),
 * then a new life begins under a new incarnation. When it cannot go on for good (another broker has its id, the lane
 * failed), it gives its registration up so that others take over, fences the lane, and says so.
 *
 * <p><b>Threading:</b> {@link ConductorProxy}'s methods, {@link #image}, {@link #lease}, {@link #started} and
 * {@link #resign} any thread; {@link #lookAfter} one other; the rest its own.
 */
public final class ConductorAgent implements Agent, ConductorProxy {
    private static final int COMMANDS_PER_CYCLE = 256;
    private static final long PARK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PARK_BUSY_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private final ConductorContext context;
    private final int brokerId;
    private final Coordination coordination;
    private final ConductorQueue queue;
    private final CoordinationCalls calls;
    private final ClusterView view = new ClusterView();
    private Lanes lanes = new Lanes(List.of());
    private LaneWatchdog laneWatch;
    private int port;
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final IsrProposals proposals;
    private final ControllerDriver controller;
    private final RollbackDetector rollbacks;
    private final Handshakes hellos;
    private final LeaseHolder lease = new LeaseHolder();
    private final ConductorEventLogger log;
    private final ConductorWatchdog watch;
    private final ForwardedRequests forwarded;
    private @Nullable ConductorParts parts;
    private boolean areBrokersKnown;
    private boolean isFailed;
    private boolean isClosing;
    private long nowNs;

    /**
     * Makes the agent. It does nothing before its thread starts.
     *
     * @param context what it is made with
     */
    public ConductorAgent(ConductorContext context) {
        this.context = context;
        this.brokerId = context.identity().brokerId();
        this.coordination = context.coordination();
        this.queue = new ConductorQueue(context.name(), ConductorQueue.CAPACITY);
        this.calls = new CoordinationCalls(queue);
        this.hellos = new Handshakes(brokerId);
        this.log = new ConductorEventLogger(brokerId, context.counters());
        this.forwarded = new ForwardedRequests(queue, log);
        this.watch = new ConductorWatchdog(queue::drains, context, lease, log);
        this.laneWatch = new LaneWatchdog(List.of(), 0, log);
        Reactions reactions = new Reactions();
        this.proposals = new IsrProposals(coordination, calls, view, context.random(), reactions);
        this.rollbacks = new RollbackDetector(brokerId, coordination, calls, context.maintenance(), reactions);
        this.controller = new ControllerDriver(
                new ControllerDriver.Parts(brokerId, coordination, queue, view, context.controller(), context.random()),
                reactions,
                reactions);
    }

    /**
     * Names the lanes that this conductor drives. To be called before the agent's thread starts.
     *
     * @param running the lanes, by number
     * @param boundPort that the first one is bound to
     */
    public void attach(List<LaneAgent> running, int boundPort) {
        lanes = new Lanes(running.stream().map(LaneAgent::proxy).toList());
        laneWatch = new LaneWatchdog(running, context.identity().sessionTtl().toNanos(), log);
        port = boundPort;
    }

    /**
     * The cluster as this broker knows it. Any thread.
     *
     * @return an immutable image
     */
    public ClusterImage image() {
        return view.image();
    }

    /**
     * What the lanes' right to acknowledge rests on.
     *
     * @return the same for ever
     */
    public LeaseHolder lease() {
        return lease;
    }

    /**
     * Ends this broker's session if this agent stands still. To be called by one other thread, many times a second.
     *
     * @param now the time
     */
    public void lookAfter(long now) {
        watch.look(now);
    }

    /**
     * Completes when the broker is registered and has the roles that the state gives to it.
     *
     * @return fails with one line that says what, where and what to do, if the broker may not take part
     */
    public CompletionStage<Void> started() {
        return started;
    }

    /**
     * Leaves the cluster in good order: the others take over what this broker leads and drop it from the ISRs, as far
     * as they can in half of the time that a close may take; then the office ends, the lane's roles, the registration.
     * Any thread.
     *
     * @return completes when the registration is gone; fails if that stays until its time to live is over
     */
    public CompletionStage<Void> resign() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        queue.execute(() -> {
            ConductorParts current = parts;
            if (current == null) {
                isClosing = true;
                result.complete(null);
            } else {
                current.departure().begin(nowNs, result);
            }
        });
        return result;
    }

    /**
     * What the conductor has counted. Any thread.
     *
     * @return values by name
     */
    public Map<String, Long> counters() {
        return log.counters();
    }

    /**
     * Why the last call to the coordination service failed, for the message of a start that takes too long. Any thread.
     *
     * @return the text, empty if none failed
     */
    public String lastFailure() {
        return log.lastFailure();
    }

    /** Returns whether the conductor has failed permanently. Conductor thread only. */
    public boolean isFailed() {
        return isFailed;
    }

    @Override
    public String roleName() {
        return context.name();
    }

    @Override
    public void onStart() {
        if (lanes.count() == 0) {
            throw new IllegalStateException("the conductor was started before its lanes: name=" + context.name());
        }
        nowNs = context.nanoClock().nanoTime();
        Transport transport = context.transports().open(context.name());
        queue.wakeUp(transport::wakeUp);
        Reactions reactions = new Reactions();
        ConductorContext.Identity self = context.identity();
        BrokerProfile profile = self.profile(port, lanes.count());
        BrokerSession session =
                new BrokerSession(coordination, calls, context.maintenance(), profile, context.random(), reactions);
        watch.guard(session);
        RoleDriver roles = new RoleDriver(brokerId, calls, context.maintenance(), lanes, log, context.observer());
        MetadataApplier state = new MetadataApplier(
                view,
                new StateReader(coordination, queue, reactions::brokenValue),
                roles,
                new StrayLogReconciler(brokerId, coordination, calls, context.maintenance(), roles, log),
                new MetadataApplier.Ends(
                        new MovedReplicas(brokerId, coordination, calls, roles, log),
                        new FailedReplicas(view, roles, calls, coordination, context.maintenance(), session::lose)),
                log);
        roles.onNameTaken(state::readAgain);
        roles.onChange(rollbacks::changed);
        state.begin(nowNs);
        parts = new ConductorParts(
                transport,
                session,
                roles,
                state,
                new FailureDetector(
                        new FailureDetector.Parts(brokerId, transport, hellos, view, controller, coordination),
                        calls,
                        reactions),
                new ControlRequests(brokerId, self.minIsrDefault(), requestHost()),
                new ControlledShutdown(brokerId, self.leaveTimeout().toNanos(), view, session, calls, reactions),
                BrokersWatch.open(coordination, brokerId, queue, reactions));
    }

    @Override
    public int doWork() {
        ConductorParts current = parts();
        nowNs = context.nanoClock().nanoTime();
        int count = queue.drain(COMMANDS_PER_CYCLE);
        count += current.transport().poll();
        if (queue.isOverflown() && !isFailed) {
            fail("the conductor's command queue was full: capacity=" + ConductorQueue.CAPACITY, null);
        }
        count += isFailed ? 0 : current.departure().tick(nowNs);
        if (!isFailed && !isClosing) {
            count += laneWatch.tick(current.session(), nowNs);
            count += proposals.tick(nowNs);
            count += controller.tick(nowNs);
            count += current.deaths().tick(nowNs);
            count += current.state().tick(nowNs);
            count += rollbacks.tick(current.session().registration(), nowNs);
            count += view.publish() ? 1 : 0;
        }
        count += lanes.drain();
        completeStart(current);
        return count;
    }

    /** Waits until there is something to do. The agent's thread only; for its idle strategy. */
    public void park() {
        ConductorParts current = parts();
        boolean isBusy = lanes.waiting() > 0
                || proposals.openCount() > 0
                || controller.isBusy()
                || current.deaths().isBusy()
                || current.departure().isInFlight()
                || current.session().state() == BrokerSession.State.WAITING;
        current.transport().park(isBusy ? PARK_BUSY_NS : PARK_NS);
    }

    @Override
    public void onClose() {
        lease.end();
        queue.close();
        started.completeExceptionally(new IllegalStateException("the broker was closed while it started"));
        ConductorParts current = parts;
        if (current != null) {
            controller.lost("the conductor ends");
            current.state().close();
            current.brokersWatch().close();
            current.deaths().close();
            current.transport().close();
        }
    }

    /**
     * Gives up for good because of something that should not happen; the error handler of the agent's runner calls it.
     * The agent's thread only.
     *
     * @param reason what, where and what to do
     * @param cause the failure, null if there is none
     */
    public void fail(String reason, @Nullable Throwable cause) {
        context.observer().failed(reason, cause);
        stopServing(reason, cause);
    }

    private void stopServing(String reason, @Nullable Throwable cause) {
        if (isFailed) {
            return;
        }
        isFailed = true;
        try {
            if (!started.completeExceptionally(new IllegalStateException(reason, cause))) {
                log.gaveUp(reason, cause);
            }
            endIncarnation(reason);
        } finally {
            // What failed may fail once more as it ends; nobody may take this broker for one that serves.
            if (parts != null) {
                calls.then(parts.session().close(), done -> {}, log::registrationLeft);
            }
        }
    }

    /** Ends everything that rests on the registration, in the order in which it could do harm. */
    private void endIncarnation(String reason) {
        lease.end();
        controller.lost(reason);
        proposals.registration(null);
        ConductorParts current = parts;
        if (current != null) {
            current.state().close();
            current.roles().lost();
            lanes.tellAll(lane -> lane.fence(reason));
        }
    }

    /** What nobody is served with any more once the broker has given up or is closing. */
    private Runnable inService(Runnable action) {
        return () -> {
            if (!isFailed && !isClosing) {
                action.run();
            }
        };
    }

    @Override
    public void proposeIsr(PartitionId id, PartitionState proposed, Map<Integer, String> shrinkReasons) {
        queue.execute(() -> proposals.propose(id, proposed, nowNs));
    }

    @Override
    public void forward(int lane, long connectionId, int templateId, byte[] header) {
        long address = lanes.addressOf(lane, connectionId);
        forwarded.take(inService(() -> parts().requests().handle(address, templateId, header)));
    }

    @Override
    public void connectionLost(int broker, long incarnation) {
        queue.execute(inService(() -> parts().deaths().connectionLost(broker, incarnation, nowNs)));
    }

    @Override
    public void partitionFailed(PartitionId id, Throwable cause) {
        queue.execute(inService(() -> parts().state().logFailed(id, cause)));
    }

    @Override
    public void laneFailed(Throwable cause) {
        threadFailed("the lane has failed", cause);
    }

    /**
     * Fails the broker from any thread. The observer is told at once, because the conductor may not run any more.
     *
     * @param reason what failed
     * @param cause of the failure
     */
    public void threadFailed(String reason, Throwable cause) {
        context.observer().failed(reason, cause);
        queue.execute(() -> stopServing(reason, cause));
    }

    private RequestHost requestHost() {
        return new RequestHost(
                new RequestHost.Desk(
                        view,
                        controller,
                        context.random(),
                        hellos,
                        lease::isHeld,
                        this::counters,
                        (process, verdict) -> parts().deaths().testify(process, verdict),
                        (records, deleted, isAll) -> parts().state().heard(records, deleted, isAll, nowNs),
                        id -> parts().roles().logEnd(id)),
                lanes,
                context.maintenance());
    }

    private ConductorParts parts() {
        return Objects.requireNonNull(parts, "the conductor was not started");
    }

    private void completeStart(ConductorParts current) {
        if (!started.isDone()
                && current.state().isRead()
                && areBrokersKnown
                && rollbacks.hasWritten()
                && current.session().registration() != null
                && current.roles().isSettled()) {
            view.publish();
            started.complete(null);
        }
    }

    private void sayBrokers() {
        List<BrokerRegistration> live = List.copyOf(view.registrations().values());
        lanes.tellAll(lane -> lane.brokers(live));
    }

    /** What the conductor does about what its parts report. Its own thread. */
    private final class Reactions
            implements BrokerSession.Events,
                    BrokersWatch.Events,
                    IsrProposals.Events,
                    ControllerContext,
                    ControllerDriver.Events,
                    FailureDetector.Events,
                    ControlledShutdown.Host {
        @Override
        public void registered(Registration registration) {
            ConductorParts current = parts();
            Replica self = registration.self();
            log.registered(registration);
            rollbacks.changed();
            hellos.registered(self.incarnation(), registration.clusterId());
            view.cluster(registration.clusterId());
            lease.begin(registration.session(), self.incarnation());
            proposals.registration(registration);
            current.roles().registered(self);
            lanes.tellAll(lane -> lane.registered(self, registration.clusterId()));
            sayBrokers();
            context.observer().registered(self.incarnation());
            current.state().read();
            controller.registered(registration, nowNs);
        }

        @Override
        public void lapsed(String reason) {
            log.lapsed(reason);
            context.observer().fenced(lease.incarnation(), reason);
            controller.lost(reason);
            proposals.registration(null);
        }

        @Override
        public void lost(String reason) {
            log.fenced(reason);
            context.observer().fenced(lease.incarnation(), reason);
            endIncarnation(reason);
        }

        @Override
        public void rejected(String reason) {
            fail(reason, null);
        }

        @Override
        public void leaving() {
            log.leaving();
            proposals.registration(null);
            controller.standDown();
        }

        @Override
        public CompletionStage<Void> end() {
            isClosing = true;
            context.observer().stopping();
            endIncarnation("the broker is closing");
            // The end of the session frees the controller's office too.
            return parts().session().close().runAfterBoth(rollbacks.flush(), () -> {});
        }

        @Override
        public void attemptFailed(Throwable cause) {
            log.attemptFailed(cause);
            rollbacks.checkSoon();
        }

        @Override
        public void brokenValue(MetadataFormatException broken) {
            log.brokenValue(broken);
        }

        @Override
        public void brokers(Map<Integer, KnownBroker> registered) {
            areBrokersKnown = true;
            view.brokers(registered);
            sayBrokers();
            controller.brokersChanged(nowNs);
        }

        @Override
        public void ownKey(Optional<Entry> entry, long revision) {
            if (!isClosing && !isFailed) {
                parts().session().ownKeySeen(entry, revision);
            }
        }

        @Override
        public void decided(
                PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored) {
            lanes.tell(id, lane -> lane.isrResult(id, proposed, outcome, stored));
            if (outcome == IsrOutcome.COMMITTED) {
                log.isrChanged(view.nameOf(id), proposed);
            }
        }

        @Override
        public void recordSeen(VersionedRecord record) {
            parts().state().recordSeen(record);
        }

        @Override
        public void registrationGone(String reason) {
            parts().session().lose(reason);
        }

        @Override
        public Transport transport() {
            return parts().transport();
        }

        @Override
        public Handshakes hellos() {
            return hellos;
        }

        @Override
        public void superseded(String reason) {
            controller.superseded(reason);
        }

        @Override
        public void elected(long epoch) {
            context.maintenance().controllerEpochSeen(epoch);
            log.elected(epoch);
        }

        @Override
        public void left(long epoch, String reason) {
            log.leftOffice(epoch, reason);
        }

        @Override
        public void topicChanged(TopicState topic) {
            parts().state().configured(topic);
        }

        @Override
        public void topicDeleted(UUID topicId) {
            parts().state().deleted(List.of(topicId));
        }

        @Override
        public boolean isDeletionAllowed() {
            return context.identity().isDeletionAllowed();
        }

        @Override
        public long nowMs() {
            return context.epochClock().time();
        }

        @Override
        public void inboxRejected(Key key, String reason) {
            log.inboxRejected(key, reason);
        }

        @Override
        public Optional<LogEnd> logEnd(PartitionId id) {
            return parts().roles().logEnd(id);
        }

        @Override
        public void peerDead(int broker, long incarnation) {
            log.peerDead(broker, incarnation);
            lanes.tellAll(lane -> lane.peerDead(broker, incarnation));
        }

        @Override
        public void deposed(Replica dead, Set<Replica> witnesses) {
            log.deposed(dead, witnesses);
        }

        @Override
        public void linkLost(int broker, long incarnation) {
            parts().deaths().connectionLost(broker, incarnation, nowNs);
        }
    }
}
