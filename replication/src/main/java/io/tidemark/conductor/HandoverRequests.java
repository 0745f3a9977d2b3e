package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Successors;
import io.tidemark.pipeline.event.HandoverRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests to prepare a handover (R14a) to the lanes. They come from the controller and from a controlled
 * shutdown, which both repeat them, so each request gets the lane's reply to an earlier one. A reply is withheld until
 * the partition state lists the members that are behind (R14b).
 */
final class HandoverRequests {
    /** Once every member has caught up, a request only has to keep the leader's pause from expiring. */
    private static final long EXTEND_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long KEEP_NS = TimeUnit.SECONDS.toNanos(10);

    private final ClusterView view;
    private final RoleDriver roles;
    private final Lanes lanes;
    private final PartitionStore store;
    private final Consumer<StoredPartition> onSeen;
    private final Map<PartitionId, Sent> sent = new HashMap<>();
    private long nextExpiryNs;

    private static final class Sent {
        private final HandoverRequest request;
        private long atNs;
        private long writeNs;
        private boolean isWriting;
        private @Nullable PartitionState written;

        private Sent(PartitionId id, long nowNs) {
            request = new HandoverRequest(id);
            atNs = nowNs;
            writeNs = nowNs;
        }
    }

    HandoverRequests(
            ClusterView view,
            RoleDriver roles,
            Lanes lanes,
            PartitionStore store,
            Consumer<StoredPartition> onSeen,
            long nowNs) {
        this.view = view;
        this.roles = roles;
        this.lanes = lanes;
        this.store = store;
        this.onSeen = onSeen;
        this.nextExpiryNs = nowNs;
    }

    /** Makes the leader of the state reject acks LEADER for a while, and returns the followers that can replace it. */
    Optional<Successors> prepare(PartitionId id, PartitionState state, long nowNs) {
        StoredPartition known = view.partition(id);
        if (known == null || known.state().partitionEpoch() != state.partitionEpoch()) {
            return Optional.empty();
        }
        if (!state.leader().equals(roles.self()) || roles.broken().contains(id)) {
            // This broker acknowledges nothing, and no follower can fetch from it.
            return Optional.of(Successors.all(state));
        }
        Sent last = sent.computeIfAbsent(id, unused -> new Sent(id, nowNs));
        HandoverRequest.Reply reply = last.request.reply();
        boolean isDue = reply == null
                || nowNs - last.atNs >= EXTEND_INTERVAL_NS
                || !Successors.all(state).equals(reply.successors());
        if (isDue && last.request.begin()) {
            last.atNs = nowNs;
            lanes.send(id, lane -> lane.prepareHandover(last.request));
        }
        if (reply == null || reply.successors().partitionEpoch() != state.partitionEpoch() || last.isWriting) {
            return Optional.empty();
        }
        if (isStored(reply.accepted(), known.state(), last.written)) {
            return Optional.of(reply.successors());
        }
        if (nowNs - last.writeNs >= 0) {
            write(known, reply.accepted(), last, nowNs);
        }
        return Optional.empty();
    }

    /**
     * A list counts only if this handover has written it. Suppose that an earlier handover has listed broker 2 as
     * behind, and that the lane's write which clears the list is in flight. If the broker relied on that list, it could
     * stop with none stored, and broker 2 could be elected (R14b). Writing it again makes the lane's write conflict.
     */
    private static boolean isStored(AcceptedRecords accepted, PartitionState state, @Nullable PartitionState written) {
        return accepted.behind().isEmpty()
                ? state.accepted().behind().isEmpty()
                : written != null
                        && !state.isNewerThan(written)
                        && written.accepted().equals(accepted);
    }

    private void write(StoredPartition from, AcceptedRecords accepted, Sent handover, long nowNs) {
        Consumer<Throwable> retry = failure -> handover.isWriting = false;
        Consumer<Optional<StoredPartition>> finish = current -> {
            handover.isWriting = false;
            current.ifPresent(onSeen);
        };
        handover.isWriting = true;
        handover.writeNs = nowNs + RETRY_NS;
        store.write(
                from,
                from.state().withAccepted(accepted, from.state().partitionEpoch() + 1),
                result -> {
                    if (result.isPresent()) {
                        handover.written = result.get().state();
                        handover.writeNs = nowNs;
                        finish.accept(result);
                    } else {
                        // The controller that would send the current state may have stopped.
                        store.read(from.topic(), from.id(), finish, retry);
                    }
                },
                retry);
    }

    void tick(long nowNs) {
        if (!sent.isEmpty() && nowNs - nextExpiryNs >= 0) {
            nextExpiryNs = nowNs + KEEP_NS;
            sent.values().removeIf(last -> nowNs - last.atNs >= KEEP_NS);
        }
    }
}
