package io.tidemark.sim;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.Store;
import io.tidemark.metadata.rebuild.Plan;
import io.tidemark.metadata.rebuild.RepairSteps;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Restores the store at a random moment, and acts as the operator if the brokers have a reason to need one (L-20). */
final class RestoreFaults implements FaultFamily {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long ABSENCE_NS = 14 * SECOND_NS;
    private static final int PATIENCE_SECONDS = 30;

    private final SimCluster cluster;
    private final Nemesis nemesis;
    private boolean isWatching;

    RestoreFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        StoreBackup backup = StoreBackup.of(cluster);
        nemesis.later(fault.durationNs(), () -> restore(backup, fault, broker));
        return true;
    }

    /** Waits until the backup lacks a change. The store then returns at another moment for each broker, and for
     * one of them often only after the repair. */
    private void restore(StoreBackup backup, Fault fault, SimBroker absent) {
        if (cluster.brokers().stream().noneMatch(backup::isOlderThan)
                || cluster.oracle().repairs().mayRepeatEpochs()) {
            nemesis.later(fault.number() * SECOND_NS / 1000 + 1_000_000, () -> restore(backup, fault, absent));
            return;
        }
        for (SimBroker broker : cluster.brokers()) {
            SimBroker.BrokerProcess process = broker.process();
            if (process != null && !process.isPaused()) {
                process.links.cut(cluster.stores(), true);
                long absentNs = broker == absent && fault.number() % 3 != 0 ? ABSENCE_NS : SECOND_NS / 4;
                nemesis.later(absentNs + cluster.world().random().nextLong(SECOND_NS), () -> {
                    if (!process.isDead() && !process.isPaused()) {
                        process.links.heal(cluster.stores());
                    }
                });
            }
        }
        if (fault.number() % 2 == 0) {
            cluster.oracle().repairs().endSessions();
        }
        cluster.oracle().repairs().restore(backup);
        if (!isWatching) {
            watch(0);
        }
    }

    /** Gives a repair time to end before the absent brokers return. */
    static void awaitRepair(SimCluster cluster) {
        if (cluster.oracle().repairs().isRolledBack()) {
            cluster.await(ABSENCE_NS, () -> !cluster.oracle().repairs().isRolledBack());
            cluster.runFor(SECOND_NS);
        }
    }

    /** Counts the seconds for which all brokers have been running. */
    private void watch(int seconds) {
        isWatching = cluster.oracle().repairs().isRolledBack();
        if (isWatching) {
            boolean areAllUp = nemesis.isHealed() && cluster.brokers().stream().allMatch(SimBroker::isRunning);
            if (seconds == PATIENCE_SECONDS) {
                intervene();
            }
            cluster.world().scheduler().after(SECOND_NS, () -> watch(areAllUp ? seconds % PATIENCE_SECONDS + 1 : 0));
        }
    }

    private void intervene() {
        String reason = Objects.requireNonNull(cluster.broker(1).process()).observer.waitsFor;
        requireReason(cluster, nemesis, reason);
        if (cluster.store().state() == SimStore.State.OPEN) {
            begin(cluster);
        } else {
            decide(cluster, Set.of());
        }
    }

    /** Decides the partitions that are still held although all brokers have returned. */
    static void consent(SimCluster cluster, Nemesis nemesis) {
        String reasons = cluster.store().entries().values().stream()
                .filter(entry -> entry.valueText().contains("\"held\":"))
                .filter(entry -> !CompactedSamples.explainHold(cluster, entry))
                .map(Entry::valueText)
                .collect(Collectors.joining());
        if (!reasons.isEmpty()) {
            requireReason(cluster, nemesis, reasons);
        }
        decide(cluster, Set.of());
    }

    private static void requireReason(SimCluster cluster, Nemesis nemesis, String reason) {
        cluster.world().trace().line("the operator reads: " + reason);
        boolean hasDamage = nemesis.done().stream()
                .anyMatch(kind -> kind.family() == Fault.Family.DISK
                        || kind.family() == Fault.Family.DIRECTORY
                        || kind.name().contains("POWER"));
        // A tail may have been acknowledged, or a topic was being created or deleted.
        boolean isDoubtful = reason.matches(".*(may be committed|has no log|has its log|two topics).*");
        if (!hasDamage && !isDoubtful) {
            throw new SimViolation("L-20", "the brokers do not repair the metadata: " + reason);
        }
        nemesis.reached("repair decided by the operator");
    }

    private static void command(SimCluster cluster, Consumer<Store> steps) {
        try (Coordination client = cluster.store().connect("operator", cluster.oracle()::failLater)) {
            steps.accept(new Store(cluster.store().uri, client, Runnable::run, millis -> new CompletableFuture<>()));
        }
    }

    /** Starts a repair, as the command does. */
    static void begin(SimCluster cluster) {
        command(cluster, store -> {
            Optional<Entry> id = store.get(Key.of(SimStore.CLUSTER_ID)).join();
            RepairSteps.begin(store, id, StoreMarker.ofRepair(id.orElseThrow().valueText(), 0), Set.of())
                    .join();
        });
    }

    /** Consents to the repair or the partitions that wait, as the command does. */
    static void decide(SimCluster cluster, Set<Integer> lostBrokers) {
        decide(cluster, lostBrokers, cluster.oracle().admin().deletedIds().toList());
    }

    /** Of two topics with one name, gives up the one whose id is unwanted. */
    static void decide(SimCluster cluster, Set<Integer> lostBrokers, List<String> unwantedIds) {
        command(cluster, store -> {
            RepairSteps round = RepairSteps.current(store).join().orElseThrow();
            Plan plan = round.decide(lostBrokers, Set.of(), 0, dryRun -> false, progress -> {})
                    .join();
            Scenario.demand(
                    "L-20",
                    plan.missing().isEmpty()
                            && !(plan.risks().isEmpty() && plan.conflicts().isEmpty()),
                    "only a risk stops a repair: missing=" + plan.missing());
            Set<UUID> deleted = unwantedIds.stream()
                    .filter(id -> plan.conflicts().toString().contains(id))
                    .map(UUID::fromString)
                    .collect(Collectors.toSet());
            round.decide(lostBrokers, deleted, 0, approved -> true, progress -> {})
                    .join();
        });
    }
}
