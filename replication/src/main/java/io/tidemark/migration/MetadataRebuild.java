package io.tidemark.migration;

import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.StoreContents;
import io.tidemark.metadata.rebuild.Plan;
import io.tidemark.metadata.rebuild.RebuildPlanner;
import io.tidemark.metadata.rebuild.RepairSteps;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.agrona.concurrent.SystemEpochClock;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the metadata of a cluster from its data directories, after the coordination store was lost or restored from
 * a backup. Brokers do that by themselves for a restored store, but keep a partition offline if its records are at
 * risk; {@link #fromRunningBrokers} then decides. Immutable.
 *
 * <pre>{@code
 * List<DirectoryInventory> inventories = directories.stream().map(DirectoryInventory::scan).toList();
 * try (MetadataStore store = MetadataStore.open("etcd://etcd1:2379/tidemark", config)) {
 *     RebuildReport report = MetadataRebuild.from(inventories).writeTo(store, MigrationOptions.defaults());
 * }
 * }</pre>
 *
 * <p>For each partition, only the replicas with the most complete log enter the ISR. Settings and assignments come from
 * the newest copy in the directories or the store. Directories of release 0.1 have no such copy: without a store, their
 * topics get unlimited retention, and a broker that was left out cannot be detected. A topic that was deleted
 * while one of its brokers was down returns, unless the store or another directory has recorded the deletion.
 */
public final class MetadataRebuild {
    private static final int RISKS_SHOWN_MAX = 10;

    /** Null if running brokers publish them. */
    private final @Nullable List<Inventory> inventories;

    private final Set<Integer> lostBrokers;
    private final Set<UUID> deletedTopics;
    private final boolean acceptsDataLoss;

    private MetadataRebuild(
            @Nullable List<Inventory> inventories,
            Set<Integer> lostBrokers,
            Set<UUID> deletedTopics,
            boolean acceptsDataLoss) {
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
     * Prepares the decision of a repair that running brokers, or some of their partitions, wait for. It changes no
     * partition that has resumed, unless {@link #withDeletedTopics} makes the brokers repair the metadata again.
     *
     * @return a rebuild that accepts no data loss
     */
    public static MetadataRebuild fromRunningBrokers() {
        return new MetadataRebuild(null, Set.of(), Set.of(), false);
    }

    /**
     * Makes the brokers repair a store that they would not repair by themselves, such as an empty one, and returns at
     * once. No broker serves from that store until the repair has ended.
     *
     * @param store empty, or holding metadata of this cluster
     * @param clusterId the cluster, as the brokers' errors and their {@code meta.properties} name it
     * @param options dry run and progress
     * @throws MigrationException if the store is not as required, or a request fails
     */
    public static void startRepair(MetadataStore store, String clusterId, MigrationOptions options) {
        StoreContents found = store.read();
        // A repair that was started with a mistyped id has written nothing but its fence.
        if (found.marker().filter(StoreMarker::isRepair).isEmpty()
                || !found.values().isEmpty()) {
            checkTarget(found, clusterId);
        }
        if (found.find(MetadataKeys.BROKER_IDS).isPresent()) {
            throw new MigrationException("an import or rebuild was interrupted: store=" + store + "; run it again");
        }
        StoreMarker marker =
                StoreMarker.ofRepair(SnapshotValidator.checkClusterId(clusterId), new SecureRandom().nextLong());
        if (!options.dryRun()) {
            store.await(requests -> RepairSteps.begin(requests, found.find(MetadataKeys.CLUSTER_ID), marker, Set.of()));
        }
    }

    /**
     * Consents to the {@linkplain RebuildReport#risks() risks}. Affected partitions get a declared loss, as after an
     * unclean election.
     *
     * @param value whether to proceed although directories or logs are missing, corrupt or diverged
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
     * Running brokers quarantine them instead. This requires consent.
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
     * @throws MigrationException if the brokers of given inventories are running, no repair waits for a decision, the
     *     inventories conflict with each other or with the store, consent is missing, or a request fails
     */
    public RebuildReport writeTo(MetadataStore store, MigrationOptions options) {
        options.report("reading " + store);
        long nowMs = SystemEpochClock.INSTANCE.time();
        if (inventories == null) {
            return store.await(requests -> RepairSteps.current(requests)
                    .thenCompose(round -> decide(
                            round.orElseThrow(() -> new MigrationException("no repair waits for a decision: store="
                                    + store + "; check the URI, or start a repair with --cluster-id")),
                            nowMs,
                            options)));
        }
        String clusterId = SnapshotValidator.checkClusterId(clusterIdOf(inventories));
        StoreContents found = store.read();
        checkTarget(found, clusterId);
        found.requireStoppedBrokers(MigrationException::new);
        Plan plan;
        try {
            plan = RebuildPlanner.plan(inventories, found.values(), lostBrokers, deletedTopics, nowMs);
        } catch (MoveFailure conflict) {
            throw new MigrationException(String.valueOf(conflict.getMessage()), conflict);
        }
        approve(plan, options);
        store.replace(found, new MetadataSnapshot(clusterId, plan.values()), "data directories", options);
        return report(clusterId, plan);
    }

    private CompletableFuture<RebuildReport> decide(RepairSteps round, long nowMs, MigrationOptions options) {
        Predicate<Plan> isApproved = plan -> {
            if (!plan.missing().isEmpty()) {
                throw new MigrationException("brokers have not reported, so nothing was changed: brokers="
                        + plan.missing() + "; start them, or name those that are gone with --lost-broker");
            }
            approve(plan, options);
            return !options.dryRun();
        };
        return round.decide(lostBrokers, deletedTopics, nowMs, isApproved, options::report)
                .thenApply(plan -> report(round.clusterId(), plan));
    }

    private void approve(Plan plan, MigrationOptions options) {
        if (!plan.conflicts().isEmpty()) {
            throw new MigrationException(plan.conflicts().get(0));
        }
        List<String> risks = plan.risks();
        if (!risks.isEmpty() && !acceptsDataLoss && !options.dryRun()) {
            throw new MigrationException(
                    "acknowledged records may be lost, so nothing was changed: risks=" + risks.size() + " "
                            + risks.stream().limit(RISKS_SHOWN_MAX).toList()
                            + "; supply any missing data directories, or review all risks"
                            + " with --dry-run and add --accept-data-loss");
        }
    }

    private static RebuildReport report(String clusterId, Plan plan) {
        return new RebuildReport(
                clusterId,
                plan.partitions().stream().map(MetadataRebuild::describe).toList(),
                plan.warnings(),
                plan.risks());
    }

    private static RebuildReport.Partition describe(Plan.Partition partition) {
        PartitionState state = partition.state();
        return new RebuildReport.Partition(
                partition.topic(),
                partition.id().topicId(),
                partition.id().partition(),
                state.assignment(),
                state.unmarkedIsr().stream().map(Replica::broker).toList(),
                partition.endOffset(),
                state.loss().leaderEpoch() == state.leaderEpoch());
    }

    private static String clusterIdOf(List<Inventory> inventories) {
        Map<String, List<Integer>> brokers = inventories.stream()
                .collect(Collectors.groupingBy(
                        Inventory::clusterId, Collectors.mapping(Inventory::brokerId, Collectors.toList())));
        if (brokers.size() != 1) {
            throw new MigrationException(
                    "the data directories must belong to exactly one cluster: brokersByClusterId=" + brokers);
        }
        return inventories.get(0).clusterId();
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
                .filter(marker -> !marker.operation().equals(StoreMarker.IMPORT))
                .ifPresent(marker -> {
                    throw new MigrationException(
                            found.fenced() + ". If the other store of that move is lost, rebuild into an unused path");
                });
    }
}
