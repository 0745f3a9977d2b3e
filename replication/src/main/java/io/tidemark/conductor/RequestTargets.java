package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.failure.FailureDetector;
import io.tidemark.conductor.session.LeaseHolder;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.Successors;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes each decoded control request to the part that serves it. */
final class RequestTargets implements ControlRequests.Host {
    /** Far above the ids that release 0.1 counted up from 0. */
    private static final long PRODUCER_ID_MIN = 1L << 61;

    private final ConductorContext context;
    private final ClusterView view;
    private final LeaseHolder lease;
    private final ConductorEventLogger log;
    private final ControlPlane plane;
    private final Lanes lanes;
    private final RoleDriver roles;
    private final MetadataApplier metadata;
    private final ControllerDriver controller;
    private final FailureDetector detector;
    private final ClusterThrottle clusterThrottle;

    RequestTargets(
            ControlPlane plane,
            ConductorState state,
            Lanes lanes,
            RoleDriver roles,
            MetadataApplier metadata,
            ControllerDriver controller,
            FailureDetector detector,
            ClusterThrottle clusterThrottle) {
        context = state.context();
        view = state.view();
        lease = state.lease();
        log = state.log();
        this.plane = plane;
        this.lanes = lanes;
        this.roles = roles;
        this.metadata = metadata;
        this.controller = controller;
        this.detector = detector;
        this.clusterThrottle = clusterThrottle;
    }

    @Override
    public void reply(long connectionId, byte[] message) {
        // The requester may next ask a lane for metadata, which must show the change that this reply confirms.
        view.publish();
        lanes.reply(connectionId, message);
    }

    @Override
    public boolean admin(ControllerRequest request, long waitNs, Consumer<@Nullable AdminResult> result) {
        return controller.admin(request, waitNs, result);
    }

    @Override
    public boolean isController() {
        return controller.term() != ControllerDriver.NO_TERM;
    }

    @Override
    public void throttle(AdminCommand command, Consumer<AdminReply> reply) {
        clusterThrottle.handle(command, reply);
    }

    @Override
    public AdminReply deletion(AdminCommand command) {
        return DeletionReplies.of(command, view);
    }

    /** Draws 61 random bits. A counter would repeat ids after a restore, and new batches would look duplicate. */
    @Override
    public long nextProducerId() {
        return PRODUCER_ID_MIN + context.random().nextLong(PRODUCER_ID_MIN);
    }

    @Override
    public long controllerEpoch() {
        return view.controllerEpoch();
    }

    @Override
    public void statesFromController(
            int broker, long epoch, List<StoredPartition> states, List<UUID> deleted, boolean isAll) {
        if (epoch > controllerEpoch()) {
            context.maintenance().controllerEpochSeen(epoch);
        }
        view.controller(broker, epoch);
        metadata.applyUpdate(states, deleted, isAll, plane.nowNs());
    }

    @Override
    public void confirmFailure(Replica process, Consumer<Boolean> verdict) {
        detector.confirmFailure(process, verdict);
    }

    @Override
    public Map<String, Long> counters() {
        Map<String, Long> counters = new TreeMap<>(log.counters());
        Consumer<String> report = problem -> counters.put(AdminSettings.PROBLEM_PREFIX + problem, 1L);
        context.observer()
                .fenceReason()
                .ifPresent(reason -> report.accept("broker " + roles.brokerId() + " is fenced: " + reason));
        controller.metadataProblems().forEach(report);
        ReplicaNotices.addTo(counters, roles);
        return counters;
    }

    @Override
    public List<EnsembleMember> ensembleMembers() {
        return context.ensemble().get();
    }

    @Override
    public long incarnation() {
        return lease.incarnation();
    }

    @Override
    public Optional<LogEnd> logEnd(PartitionId id) {
        return roles.logEnd(id);
    }

    @Override
    public Successors prepareHandover(PartitionId id, PartitionState asked) {
        return plane.prepareHandover(id, asked).orElse(Successors.none(asked));
    }

    @Override
    public void registrationGone(String reason) {
        plane.registrationGone(reason);
    }
}
