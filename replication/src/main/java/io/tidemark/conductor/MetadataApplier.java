package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StateReader;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.InvariantException;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.StoreRollback;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Applies topics and partition states to the cluster view, the roles and the disk. Updates come from the controller.
 * All metadata is read from the store after a registration, a long controller silence, or an inconsistency. Deletions
 * are applied first, so that a topic name can be reused.
 */
final class MetadataApplier {
    private static final long SILENCE_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    private final ClusterView view;
    private final StateReader reader;
    private final RoleDriver roles;
    private final StrayLogReconciler strays;
    private final MovedReplicas moved;
    private final MaintenanceAgent disk;
    private final ConductorEventLogger log;
    private long lastUpdateNs;
    /** The topics received from the current controller. */
    private final Set<UUID> received = new HashSet<>();

    private long receivedInEpoch;
    private boolean isClosed;

    MetadataApplier(
            ConductorState state,
            StateReader reader,
            RoleDriver roles,
            StrayLogReconciler strays,
            MovedReplicas moved) {
        this.view = state.view();
        this.reader = reader;
        this.roles = roles;
        this.strays = strays;
        this.moved = moved;
        this.disk = state.context().maintenance();
        this.log = state.log();
    }

    void begin(long nowNs) {
        lastUpdateNs = nowNs;
    }

    /**
     * Applies a controller update; {@code isAll} marks the end of a full one. If that omits a known topic, all metadata
     * is read again: an earlier controller may have died before publishing the deletion.
     */
    void applyUpdate(List<StoredPartition> states, List<UUID> deleted, boolean isAll, long nowNs) {
        if (roles.isSuspended()) {
            return;
        }
        lastUpdateNs = nowNs;
        deleted(deleted);
        if (receivedInEpoch != view.controllerEpoch()) {
            receivedInEpoch = view.controllerEpoch();
            received.clear();
        }
        states.forEach(partition -> received.add(partition.id().topicId()));
        states.forEach(this::partitionSeen);
        states.forEach(partition -> view.finding(partition.id(), partition.finding()));
        if (isAll && !view.topics().stream().allMatch(topic -> received.contains(topic.topicId()))) {
            readAgain();
        }
    }

    /** Applies a partition state unless a newer one is known. */
    void partitionSeen(StoredPartition partition) {
        if (followsMissedRepair(partition)) {
            return;
        }
        StoredPartition before = view.partition(partition.id());
        if (view.apply(partition)) {
            log.changes().stateChanged(before, partition);
            apply(partition);
        }
        configured(partition.topic());
    }

    /** Such a state could truncate or delete a log before the broker has compared it (R41). */
    private boolean followsMissedRepair(StoredPartition partition) {
        return StoreRollback.isRebuiltBetween(
                disk.controllerEpoch(), partition.state().controllerEpoch());
    }

    private void apply(StoredPartition partition) {
        roles.apply(partition);
        if (roles.hasLeft(partition.id())) {
            moved.left(partition);
        }
    }

    void configured(TopicState topic) {
        view.apply(topic);
        TopicState newest = view.topic(topic.topicId());
        if (newest != null) {
            roles.configured(newest);
        }
    }

    void deleted(Collection<UUID> topicIds) {
        List<UUID> news = topicIds.stream().filter(view::delete).toList();
        if (!news.isEmpty()) {
            disk.topicsSeen(news, List.of());
            news.forEach(roles::deleted);
        }
    }

    void logFailed(PartitionId id, Throwable cause) {
        roles.logFailed(id, cause);
        // The lane has logged a violation, with its own advice.
        if (!(cause instanceof InvariantException)) {
            log.logFailed(view.nameOf(id), cause);
        }
    }

    /** Reads all metadata and reconciles the data directory with it. */
    void read() {
        if (!roles.isSuspended() && !isClosed) {
            var unused = refresh();
        }
    }

    /** The same, also while closed. Completes on the conductor's thread, unless another read replaces this one. */
    CompletableFuture<?> refresh() {
        CompletableFuture<Boolean> applied = new CompletableFuture<>();
        reader.read((states, deleted) -> {
            if (states.stream().anyMatch(this::followsMissedRepair)) {
                return;
            }
            view.markTopicsKnown();
            deleted(deleted);
            for (StoredPartition partition : states) {
                StoredPartition before = view.partition(partition.id());
                if (view.apply(partition)) {
                    log.changes().stateChanged(before, partition);
                }
                StoredPartition newest = view.partition(partition.id());
                if (newest != null) {
                    apply(newest);
                    configured(partition.topic());
                }
            }
            forgetMissedDeletions();
            strays.compare(Set.copyOf(deleted));
            applied.complete(true);
        });
        return applied;
    }

    /** After a repair, replaces what the broker knows. It must do so before it can become the controller. */
    CompletableFuture<?> reloadIfSuspended() {
        if (!roles.isSuspended()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> reloaded = new CompletableFuture<>();
        reader.read((states, deleted) -> {
            view.replace(states);
            forgetMissedDeletions();
            reloaded.complete(true);
        });
        return reloaded;
    }

    /**
     * Forgets the saved deletions of topics that exist. If only this broker has seen a deletion, a repair without it
     * may have resumed the topic (R41). The next repair would otherwise delete it, with all that was written since.
     */
    private void forgetMissedDeletions() {
        disk.topicsSeen(List.of(), view.topics());
    }

    void readAgain() {
        if (!reader.isReading()) {
            read();
        }
    }

    int tick(long nowNs) {
        log.brokenReplicas(roles.broken().size());
        int count = moved.tick(nowNs);
        if (view.areTopicsKnown() && nowNs - lastUpdateNs >= SILENCE_MAX_NS) {
            lastUpdateNs = nowNs;
            read();
            count++;
        }
        return count;
    }

    /** Returns states that the store must still have, unless later ones have replaced them. */
    List<StoredPartition> trustedStates() {
        return roles.isSuspended() ? List.of() : view.states();
    }

    void open() {
        isClosed = false;
        read();
    }

    /** Stops reading until {@link #open}. Without a registration, the store may be that of another cluster. */
    void close() {
        isClosed = true;
        reader.close();
    }
}
