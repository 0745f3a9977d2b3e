package io.tidemark.conductor;

import static io.tidemark.metadata.ShellWords.shellWord;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.LeaseHolder;
import io.tidemark.conductor.session.MoveParticipant;
import io.tidemark.conductor.session.Registration;
import io.tidemark.conductor.session.RegistrationProbe;
import io.tidemark.conductor.session.RollbackDetector;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.transport.Transport;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Starts and stops, in a safe order, everything that is valid for only one incarnation of the broker. */
final class Incarnations implements BrokerSession.Events, MoveParticipant.Events {
    private final ConductorContext context;
    private final ClusterView view;
    private final LeaseHolder lease;
    private final ConductorEventLogger log;
    private final Consumer<String> onRejected;
    private final Lanes lanes;
    private final Handshakes handshakes;
    private final RoleDriver roles;
    private final MetadataApplier metadata;
    private final IsrProposals proposals;
    private final ControllerDriver controller;
    private final RollbackDetector rollbacks;
    private final StoreRepair repair;
    private final Transport transport;
    private final ControlPlane plane;

    Incarnations(
            ConductorState state,
            Lanes lanes,
            Handshakes handshakes,
            RoleDriver roles,
            MetadataApplier metadata,
            IsrProposals proposals,
            ControllerDriver controller,
            RollbackDetector rollbacks,
            StoreRepair repair,
            Transport transport,
            ControlPlane plane) {
        context = state.context();
        view = state.view();
        lease = state.lease();
        log = state.log();
        onRejected = state.onRejected();
        this.lanes = lanes;
        this.handshakes = handshakes;
        this.roles = roles;
        this.metadata = metadata;
        this.proposals = proposals;
        this.controller = controller;
        this.rollbacks = rollbacks;
        this.repair = repair;
        this.transport = transport;
        this.plane = plane;
    }

    /** Applies the results of a rebuild, if there was one, before the broker registers. */
    @Override
    public CompletionStage<?> prepare(Set<String> divergedLogs) {
        CompletionStage<?> reloaded = metadata.reloadIfSuspended();
        return divergedLogs.isEmpty()
                ? reloaded
                : roles.forget(divergedLogs)
                        .thenCompose(released -> context.maintenance().quarantineDiverged(divergedLogs))
                        .runAfterBoth(reloaded, () -> {});
    }

    @Override
    public void registered(Registration registration) {
        rollbacks.changed();
        Replica self = registration.self();
        log.registered(registration);
        handshakes.registered(self.incarnation(), registration.clusterId());
        view.cluster(registration.clusterId());
        // Clients that have waited for a repair must not see an empty cluster.
        view.publish();
        lease.begin(registration.session(), self.incarnation());
        proposals.registration(registration);
        roles.registered(self);
        lanes.broadcast(lane -> lane.registered(self, registration.clusterId()));
        lanes.sendBrokers(view);
        context.observer().registered(self.incarnation());
        metadata.open();
        controller.registered(registration, plane.nowNs());
    }

    /** The metadata has moved. The lanes keep their roles, and everything that holds a version reads it again. */
    @Override
    public void switched(Registration renewed) {
        // The source's checkpoint is then too low, so a restored source is rejected (R17).
        rollbacks.changed();
        lease.begin(renewed.session(), renewed.self().incarnation());
        proposals.renew(renewed);
        metadata.read();
        controller.storeChanged(renewed, plane.nowNs());
    }

    @Override
    public void unfrozen() {
        controller.superseded("a move of the metadata was aborted");
    }

    /** The session has expired: metadata writes stop, but the lanes keep their roles. */
    @Override
    public void lapsed(String reason) {
        log.lapsed(reason);
        reportFenced(reason);
        controller.lost(reason);
        metadata.close();
    }

    /**
     * Returns whether the incarnation may continue after an outage (R10c). A live move would take the resumed
     * registration for one whose lease depends on the target too (R21).
     */
    @Override
    public boolean mayResume() {
        boolean mustEnd = context.stores().isJoined() || context.observer().reportsLeaderships();
        return lease.isLapsed() && !mustEnd;
    }

    @Override
    public CompletionStage<?> refreshRoles() {
        return metadata.refresh().thenCompose(applied -> lanes.caughtUp());
    }

    /** The registration is lost, and another incarnation will follow. */
    @Override
    public void lost(String reason) {
        log.fenced(reason);
        reportFenced(reason);
        end(reason);
    }

    /** Stops everything that depends on the registration, starting with acknowledgements. */
    void end(String reason) {
        lease.end();
        controller.lost(reason);
        proposals.registration(null);
        metadata.close();
        roles.lost();
        lanes.broadcast(LaneProxy::fence);
    }

    private void reportFenced(String reason) {
        context.observer().fenced(lease.incarnation(), reason);
    }

    @Override
    public void rejected(String reason) {
        onRejected.accept(reason);
    }

    @Override
    public CompletableFuture<Boolean> probe(BrokerRegistration other) {
        return RegistrationProbe.start(transport, handshakes, other);
    }

    @Override
    public void repairNeeded(String clusterId, Optional<String> evidence) {
        plane.repairNeeded(clusterId, evidence);
    }

    @Override
    public void waiting(String reason) {
        repair.report(reason);
    }

    @Override
    public String lostStoreAdvice(String clusterId, boolean isTaken, boolean isStarting) {
        boolean isEmbedded = context.stores().isEmbedded();
        String steps = repair.advice("--cluster-id " + clusterId);
        if (isEmbedded && (isStarting || isTaken)) {
            // The command needs a quorum, and a member stops with its broker.
            steps = "keep `tidemark coordination serve --id " + roles.brokerId() + " --data "
                    + shellWord(
                            context.identity().dataDirectory().toAbsolutePath().toString()) + " "
                    + shellWord(context.stores().current().name())
                    + "` running in place of the broker, likewise for every other member, and " + steps
                    + "; then stop the members and start the brokers";
        }
        if (!isTaken) {
            return "if the store was lost, " + steps;
        }
        return "if the store was lost and new brokers have created that cluster, stop them, move their data away, "
                + (isEmbedded
                        ? "stop all members and move their directories coordination/zookeeper away"
                        : "and delete what the store holds under this URI")
                + "; then " + steps;
    }

    @Override
    public CompletionStage<Optional<String>> findLostState() {
        return rollbacks.findLostState();
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
