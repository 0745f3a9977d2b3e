package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Successors;
import io.tidemark.pipeline.event.HandoverRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Passes the requests to prepare a handover (R14a) to the lanes. They come from the controller and from a controlled
 * shutdown, which both repeat them, so each request gets the lane's reply to an earlier one.
 */
final class HandoverRequests {
    /** Once every member has caught up, a request only has to keep the leader's pause from expiring. */
    private static final long EXTEND_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long KEEP_NS = TimeUnit.SECONDS.toNanos(10);

    private final ClusterView view;
    private final RoleDriver roles;
    private final Lanes lanes;
    private final Map<PartitionId, Sent> sent = new HashMap<>();
    private long nextExpiryNs;

    private record Sent(HandoverRequest request, long atNs) {}

    HandoverRequests(ClusterView view, RoleDriver roles, Lanes lanes, long nowNs) {
        this.view = view;
        this.roles = roles;
        this.lanes = lanes;
        this.nextExpiryNs = nowNs;
    }

    /** Makes the leader of the state reject acks LEADER for a while, and returns the followers that can replace it. */
    Successors prepare(PartitionId id, PartitionState state, long nowNs) {
        StoredPartition known = view.partition(id);
        if (known == null || known.state().partitionEpoch() != state.partitionEpoch()) {
            return Successors.none(state);
        }
        if (!state.leader().equals(roles.self()) || roles.broken().contains(id)) {
            // This broker acknowledges nothing, and no follower can fetch from it.
            return Successors.all(state);
        }
        Sent last = sent.get(id);
        HandoverRequest request = last == null ? new HandoverRequest(id) : last.request();
        Successors reply = request.successors();
        boolean isDue = last == null
                || nowNs - last.atNs() >= EXTEND_INTERVAL_NS
                || !Successors.all(state).equals(reply);
        if (isDue && request.begin()) {
            sent.put(id, new Sent(request, nowNs));
            lanes.send(id, lane -> lane.prepareHandover(request));
        }
        return reply != null && reply.partitionEpoch() == state.partitionEpoch() ? reply : Successors.none(state);
    }

    void tick(long nowNs) {
        if (!sent.isEmpty() && nowNs - nextExpiryNs >= 0) {
            nextExpiryNs = nowNs + KEEP_NS;
            sent.values().removeIf(last -> nowNs - last.atNs() >= KEEP_NS);
        }
    }
}
