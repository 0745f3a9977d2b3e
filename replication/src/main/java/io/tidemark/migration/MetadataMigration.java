package io.tidemark.migration;

import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.LiveMove;
import io.tidemark.metadata.move.MoveSteps;
import io.tidemark.metadata.move.StoreContents;
import io.tidemark.metadata.move.StoreFence;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.UUID;

/**
 * Moves, exports and imports the metadata of a cluster. After a failure or crash, repeat the call to finish it.
 *
 * <pre>{@code
 * try (MetadataStore from = MetadataStore.open("zk://zk1:2181/tidemark", zkConfig);
 *         MetadataStore to = MetadataStore.open("etcd://etcd1:2379/tidemark", etcdConfig)) {
 *     MetadataMigration.move(from, to, MigrationOptions.defaults());
 * }
 * }</pre>
 */
public final class MetadataMigration {
    private MetadataMigration() {}

    /**
     * Moves a stopped cluster to another store. At no time can brokers use both stores for this cluster. The source
     * keeps its keys but rejects brokers from then on.
     *
     * @param from the store that the brokers used last
     * @param to an empty store, or one that this cluster was moved out of
     * @param options dry run and progress
     * @return the metadata that was moved, or would be in a dry run
     * @throws MigrationException if brokers are running, a store is not as required, or a request fails
     */
    public static MetadataSnapshot move(MetadataStore from, MetadataStore to, MigrationOptions options) {
        options.report("reading " + from);
        StoreContents source = from.read();
        MetadataSnapshot snapshot = MetadataSnapshot.of(source);
        String clusterId = SnapshotValidator.checkClusterId(snapshot.clusterId());
        source.requireStoppedBrokers(
                running -> new MigrationException(running + "; or move them while they run, with --live"));
        StoreContents target = to.read();
        boolean sameCluster = target.clusterId().equals(source.clusterId());
        Optional<String> unfinishedMove = target.marker()
                .filter(marker -> sameCluster && marker.kind() == StoreMarker.Kind.IMPORTING)
                // Brokers must not take the markers of this move for those of an aborted live one.
                .filter(marker -> !marker.isLive() || source.marker().isPresent())
                .map(StoreMarker::operation)
                .filter(operation -> !operation.equals(StoreMarker.IMPORT));

        if (source.marker().isPresent()) {
            StoreMarker marker = source.marker().get();
            if (marker.moved() && sameCluster && target.marker().isEmpty()) {
                options.report("nothing to do: the cluster was already moved to " + marker.peer());
                return MetadataSnapshot.of(target);
            }
            // Any target but the one that was reserved would become a second usable copy.
            if (!marker.moved() || !unfinishedMove.equals(Optional.of(marker.operation()))) {
                throw new MigrationException(source.fenced());
            }
        } else if (!target.isTargetFor(clusterId)) {
            throw new MigrationException(target.notEmpty("choose an unused path"));
        }
        if (options.dryRun()) {
            return snapshot;
        }

        // The target comes first: if it is not writable or cannot hold the keys, the source stays usable.
        String operation = unfinishedMove.orElseGet(() -> UUID.randomUUID().toString());
        StoreFence fence =
                to.fence(target, new StoreMarker(StoreMarker.Kind.IMPORTING, clusterId, operation, from.toString()));
        options.report("reserved " + to);
        to.await(store -> fence.copy(store, snapshot.entries(), options::report));
        from.fence(source, new StoreMarker(StoreMarker.Kind.MOVED, clusterId, operation, to.toString()));
        options.report("brokers can no longer use " + from);

        // A broker may have started and stopped between the first read and the fence.
        StoreContents latest = from.read();
        latest.requireStoppedBrokers(MigrationException::new);
        MetadataSnapshot moved = MetadataSnapshot.of(latest);
        to.await(store -> fence.copyAndRemove(store, moved.entries(), options::report));
        return moved;
    }

    /**
     * Moves a running cluster to another store. No broker restarts and no leader changes; only metadata writes pause
     * briefly. Returns about one session timeout after the move, when the brokers have left the source.
     *
     * <p>Brokers connect to the URI or name of {@code to}, with their own credentials for it. A dry run asks each
     * running broker whether it can. For a broker with {@code local:}, use {@code Broker.moveCoordination}.
     *
     * @param from the store that the brokers use
     * @param to an empty store, or one that this cluster was moved out of
     * @param options dry run and progress
     * @return the metadata in the target, or in a dry run that in the source
     * @throws MigrationException if a store is not as required, a broker aborts the move, or a request fails
     */
    public static MetadataSnapshot moveLive(MetadataStore from, MetadataStore to, MigrationOptions options) {
        if (from.isAbsent() || to.isAbsent()) {
            throw new MigrationException("a live move needs a source that exists, and a ZooKeeper, etcd or"
                    + " PostgreSQL target: from=" + from + ", to=" + to);
        }
        from.await(to, (source, target) -> {
            LiveMove move = new LiveMove(source, target, new SecureRandom(), options::report);
            return (options.dryRun() ? move.check() : move.run()).thenApply(done -> true);
        });
        return MetadataSnapshot.of((options.dryRun() ? from : to).read());
    }

    /**
     * Aborts a live move that is not committed yet. The cluster keeps using the source. The target keeps a copy that
     * brokers do not use, and that a later move continues from.
     *
     * @param from the source of the move
     * @param options dry run and progress
     * @return whether a move was in progress
     * @throws MigrationException if the move is committed, or a request fails
     */
    public static boolean abortLiveMove(MetadataStore from, MigrationOptions options) {
        Optional<MoveRecord> before = from.isAbsent() ? Optional.empty() : from.await(MoveSteps::record);
        boolean isInProgress = before.isPresent() && !before.get().phase().isFinal();
        if (isInProgress) {
            options.report("the move to " + before.get().target() + " is in phase "
                    + before.get().phase());
        }
        if (isInProgress && !options.dryRun()) {
            from.await(source -> MoveSteps.abort(source, "an operator has aborted it"));
        }
        StoreContents after = from.read();
        after.marker().filter(StoreMarker::moved).ifPresent(marker -> {
            throw new MigrationException("the move is committed and cannot be aborted: store=" + from + ", movedTo="
                    + marker.peer() + "; repeat the move to finish it, and then move back");
        });
        SnapshotValidator.checkClusterId(MetadataSnapshot.of(after).clusterId());
        return isInProgress;
    }

    /**
     * Reads the metadata without changing the store. Brokers may be running, but then the result is not one point
     * in time.
     *
     * @param from the store
     * @return its metadata
     * @throws MigrationException if the store holds no cluster, was moved, is incomplete, or a request fails
     */
    public static MetadataSnapshot exportSnapshot(MetadataStore from) {
        return exportSnapshot(from, false);
    }

    /**
     * Reads the metadata, optionally also from the source of a move whose target was lost.
     *
     * @param from the store
     * @param allowMoved whether to accept a store that the cluster was moved out of
     * @return its metadata
     * @throws MigrationException as {@link #exportSnapshot(MetadataStore)}
     */
    public static MetadataSnapshot exportSnapshot(MetadataStore from, boolean allowMoved) {
        StoreContents source = from.read();
        source.marker().filter(marker -> !(allowMoved && marker.moved())).ifPresent(marker -> {
            throw new MigrationException(source.fenced());
        });
        MetadataSnapshot snapshot = MetadataSnapshot.of(source);
        SnapshotValidator.checkClusterId(snapshot.clusterId());
        return snapshot;
    }

    /**
     * Writes a snapshot to an empty store. Unlike a move, this does not disable the store that the snapshot came
     * from. If brokers ran during or after the export, rebuild the metadata before starting them.
     *
     * @param snapshot the metadata
     * @param to an empty store, or the target of an interrupted import of this cluster
     * @param options dry run and progress
     * @throws MigrationException if the store holds other metadata, or a request fails
     */
    public static void importSnapshot(MetadataSnapshot snapshot, MetadataStore to, MigrationOptions options) {
        StoreContents target = to.read();
        if (target.marker().isPresent()) {
            StoreMarker marker = target.marker().get();
            if (!marker.operation().equals(StoreMarker.IMPORT)
                    || !marker.clusterId().equals(snapshot.clusterId())) {
                throw new MigrationException(target.fenced());
            }
        } else if (target.clusterId().isPresent() && MetadataSnapshot.of(target).equals(snapshot)) {
            options.report("nothing to do: the store already holds this metadata");
            return;
        } else if (!target.isEmpty()) {
            throw new MigrationException(
                    target.notEmpty("choose an unused path, or repair this store with 'tidemark metadata rebuild'"));
        }
        to.replace(target, snapshot, "an export", options);
    }
}
