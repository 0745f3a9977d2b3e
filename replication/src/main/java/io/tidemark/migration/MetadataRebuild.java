package io.tidemark.migration;

import io.tidemark.metadata.Inventory;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;

/**
 * Rebuilds the metadata of a stopped cluster from its data directories, after the coordination store was lost or
 * restored from a backup. Immutable.
 *
 * <pre>{@code
 * List<DirectoryInventory> inventories = directories.stream().map(DirectoryInventory::scan).toList();
 * try (MetadataStore store = MetadataStore.open("etcd://etcd1:2379/tidemark", config)) {
 *     RebuildReport report = MetadataRebuild.from(inventories).writeTo(store, MigrationOptions.defaults());
 * }
 * }</pre>
 *
 * <p>For each partition, only the replicas with the most complete log enter the ISR. Settings and assignments come from
 * the newest copy in the directories or the store. Directories of release 0.1 have no such copy: their topics get
 * unlimited retention, and without a store a broker that was left out cannot be detected. A topic that was deleted
 * while one of its brokers was down returns, unless the store has its tombstone.
 */
public final class MetadataRebuild {
    private static final int RISKS_SHOWN_MAX = 10;

    private final List<Inventory> inventories;
    private final Set<Integer> lostBrokers;
    private final Set<UUID> deletedTopics;
    private final boolean acceptsDataLoss;

    private MetadataRebuild(
            List<Inventory> inventories, Set<Integer> lostBrokers, Set<UUID> deletedTopics, boolean acceptsDataLoss) {
        this.inventories = inventories;
        this.lostBrokers = lostBrokers;
        this.deletedTopics = deletedTopics;
        this.acceptsDataLoss = acceptsDataLoss;
    }

    /**
     * Prepares a rebuild.
     *
     * @param inventories one for every broker of the cluster, taken after it last ran
     * @return a rebuild that accepts no data loss
     */
    public static MetadataRebuild from(Collection<DirectoryInventory> inventories) {
        return new MetadataRebuild(
                inventories.stream().map(DirectoryInventory::contents).toList(), Set.of(), Set.of(), false);
    }

    /**
     * Consents to the {@linkplain RebuildReport#risks() risks}. Affected partitions get a declared loss, as after an
     * unclean election.
     *
     * @param value whether to proceed although directories or logs are missing or corrupt
     * @return the changed copy
     */
    public MetadataRebuild withDataLossAccepted(boolean value) {
        return new MetadataRebuild(inventories, lostBrokers, deletedTopics, value);
    }

    /**
     * Names brokers whose data directory is gone, or is an older copy from a backup. This requires consent.
     *
     * @param brokerIds their ids
     * @return the changed copy
     * @throws IllegalArgumentException if an id is negative
     */
    public MetadataRebuild withLostBrokers(Collection<Integer> brokerIds) {
        if (brokerIds.stream().anyMatch(id -> id < 0)) {
            throw new IllegalArgumentException("a broker id cannot be negative: lostBrokers=" + brokerIds);
        }
        return new MetadataRebuild(inventories, Set.copyOf(brokerIds), deletedTopics, acceptsDataLoss);
    }

    /**
     * Names topics that were deleted although a broker still has their logs. Brokers delete those logs when they start.
     * This requires consent.
     *
     * @param topicIds their ids
     * @return the changed copy
     */
    public MetadataRebuild withDeletedTopics(Collection<UUID> topicIds) {
        return new MetadataRebuild(inventories, lostBrokers, Set.copyOf(topicIds), acceptsDataLoss);
    }

    /**
     * Replaces the content of a store, which rejects brokers until the write is complete. After a failure or crash,
     * repeat the call. A dry run reports the risks whether or not they are accepted.
     *
     * @param store empty, or holding metadata of the same cluster
     * @param options dry run and progress
     * @return what was written, or would be in a dry run
     * @throws MigrationException if brokers are running, the inventories conflict with each other or with the store,
     *     consent is missing, or a request fails
     */
    public RebuildReport writeTo(MetadataStore store, MigrationOptions options) {
        String clusterId = SnapshotValidator.checkClusterId(BrokerSurvey.clusterIdOf(inventories));
        options.report("reading " + store);
        StoreContents found = store.read();
        checkTarget(found, clusterId);
        RebuildPlanner.Plan plan = RebuildPlanner.plan(
                inventories, found.values(), lostBrokers, deletedTopics, SystemEpochClock.INSTANCE.time());
        List<String> risks = plan.report().risks();
        if (!risks.isEmpty() && !acceptsDataLoss && !options.dryRun()) {
            throw new MigrationException(
                    "acknowledged records may be lost, so nothing was changed: risks=" + risks.size() + " "
                            + risks.stream().limit(RISKS_SHOWN_MAX).toList()
                            + "; supply the missing data directories, or review all risks"
                            + " with --dry-run and add --accept-data-loss");
        }
        SnapshotWriter.replace(
                store, found, new MetadataSnapshot(clusterId, plan.values()), "data directories", options);
        return plan.report();
    }

    private static void checkTarget(StoreContents found, String clusterId) {
        String storedId = found.clusterId().orElse(clusterId);
        if (!found.isEmpty() && !storedId.equals(clusterId)) {
            throw new MigrationException(
                    "the store belongs to another cluster: store=" + found.store() + ", storeClusterId=" + storedId
                            + ", directoryClusterId=" + clusterId + "; check the URI, or choose an unused path");
        }
        // The other store of a move may be usable.
        found.marker()
                .filter(marker -> !marker.operation().equals(SnapshotWriter.IMPORT))
                .ifPresent(marker -> {
                    throw new MigrationException("cannot use store=" + found.store() + ": " + marker.problem()
                            + ". If the other store of that move is lost, rebuild into an unused path");
                });
        found.requireStoppedBrokers();
    }
}
