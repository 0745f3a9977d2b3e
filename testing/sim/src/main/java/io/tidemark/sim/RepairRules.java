package io.tidemark.sim;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Restores backups of the coordination store, and checks the repairs that follow (C-09, C-10).
 *
 * <p>The oracle models one history of the metadata. Until a restored store is fenced, it therefore accepts no
 * other write, unless a run calls {@link #beginSplit}.
 */
final class RepairRules {
    static final String REPAIRED = "metadata repaired by the brokers";

    private final SimCluster cluster;
    private final Oracle oracle;

    /** The brokers whose last registration a restore has removed from the store's counter. */
    private final Set<Integer> uncounted = new HashSet<>();

    /** The brokers that have not registered since the last repair. */
    private final Set<Integer> unaware = new HashSet<>();

    /** The losses that only an absent broker can reveal. */
    private final List<HiddenLoss> hiddenLosses = new ArrayList<>();

    private record HiddenLoss(PartitionModel model, SeenRecord before, long from) {}

    private boolean isRolledBack;
    private boolean isRestoring;
    private int repairs;

    /** Whether a scenario expects every broker to find the rollback by itself. */
    boolean haveAllEvidence;

    private boolean isSplit;
    private boolean hasSecondHistory;

    /** The keys of the partition states that have had a leader and min ISR in a second history. */
    private final Set<String> metMinIsr = new HashSet<>();

    /** The first violation during a split that a declared loss would explain. */
    private @Nullable SimViolation unexplained;

    RepairRules(SimCluster cluster, Oracle oracle) {
        this.cluster = cluster;
        this.oracle = oracle;
    }

    /** Returns whether the store was restored, and has not been repaired since. */
    boolean isRolledBack() {
        return isRolledBack;
    }

    /**
     * Lets a second history begin at the next restore. The oracle still checks the store after each repair, but has no
     * model of the logs until {@link #endSplit}.
     */
    void beginSplit() {
        isSplit = true;
        oracle.dropModels();
    }

    boolean isSplit() {
        return isSplit;
    }

    /** Returns whether a broker has served the older data of a restored store during this split (R17). */
    boolean hasSecondHistory() {
        return isSplit && hasSecondHistory;
    }

    /** Returns whether a leader of a second history could commit, and so give its readers final answers. */
    boolean hasSecondHistoryAtMinIsr(String statePath) {
        return metMinIsr.contains(statePath);
    }

    /** Call when all brokers have returned, and the topic under load has equal replicas. */
    void endSplit() {
        isSplit = false;
        oracle.loadModels();
        if (unexplained != null) {
            failUnlessLost(unexplained);
        }
    }

    /** Fails the run unless a workload's topic has a declared loss. During a split, that may come later. */
    void failUnlessLost(SimViolation violation) {
        if (isSplit) {
            unexplained = Objects.requireNonNullElse(unexplained, violation);
        } else if (!cluster.hasDeclaredLoss()) {
            oracle.failLater(violation);
        }
    }

    int repairs() {
        return repairs;
    }

    /** Returns whether the broker has missed the last repair, and has not returned. */
    boolean isAbsent(SimBroker broker) {
        return cluster.store().text("/brokers/checkpoints/" + broker.id).equals("0");
    }

    /** Returns whether some brokers could repair the store without knowing the epochs of the last repair (R41). */
    boolean mayRepeatEpochs() {
        return unaware.size() > 1 || unaware.stream().anyMatch(this::canRepairAlone);
    }

    /** One replica can resume a partition whose min ISR is the number of its replicas (R38, R40). */
    private boolean canRepairAlone(int broker) {
        return oracle.models().values().stream()
                .map(model -> model.record)
                .anyMatch(state -> state != null
                        && state.isHolder(broker)
                        && state.minIsr() >= state.assignment().size());
    }

    /** Ends the sessions of all brokers, as a long outage does. */
    void endSessions() {
        SimStore store = cluster.store();
        oracle.logs().onSessionsEnded();
        List.copyOf(store.entries().values())
                .forEach(entry -> entry.ownerSessionId().ifPresent(store.faults()::expireSession));
    }

    void restore(StoreBackup backup) {
        cluster.world().trace().line("the store is restored");
        oracle.logs().onSessionsEnded();
        isRolledBack = true;
        isRestoring = true;
        backup.restore(cluster);
        isRestoring = false;
        for (SimBroker broker : cluster.brokers()) {
            SeenBroker last = oracle.lastIncarnation(broker.id);
            if (last != null && backup.incarnationOf(broker.id) < last.incarnation()) {
                uncounted.add(broker.id);
            }
        }
    }

    /** Returns whether both the store and the directory have lost the number of the broker's last registration (R6). */
    boolean isForgotten(int broker, SeenBroker last) {
        return uncounted.contains(broker) && oracle.isReplaced(new SeenRecord.Member(broker, last.incarnation()));
    }

    /** Returns whether a write would begin a second history, and must fail. */
    boolean blocks(Txn txn) {
        return isRolledBack
                && !haveAllEvidence
                && !isSplit
                && cluster.store().state() == SimStore.State.OPEN
                && txn.ops().stream()
                        .noneMatch(op -> op.kind() == TxnOp.Kind.UPDATE
                                && op.key().path().equals(SimStore.CLUSTER_ID));
    }

    void onRegistered(int broker) {
        uncounted.remove(broker);
        unaware.remove(broker);
        hasSecondHistory |= isRolledBack;
        if (isRolledBack && !isSplit) {
            throw new SimViolation("C-09", "a broker registered with a restored store: broker=" + broker);
        }
        hiddenLosses.stream()
                .filter(loss -> intact(loss.model, loss.before).anyMatch(mirror -> mirror.broker == broker))
                .forEach(RepairRules::requireDeclared);
        hiddenLosses.removeIf(loss -> loss.before.entryOf(broker) >= 0);
    }

    private static void requireDeclared(HiddenLoss loss) {
        SeenRecord now = Objects.requireNonNull(loss.model.record);
        if (now.lossEpoch() <= loss.before.leaderEpoch() || now.lossFrom() > loss.from) {
            throw new SimViolation("C-10", "a return has not declared a loss: from=" + loss.from + ", " + now);
        }
    }

    /** Accepts a repair without a restore if a directory has returned that an earlier repair has not seen (R17). */
    void admitFence(Change change) {
        if (repairs > 0
                && change instanceof Change.Put put
                && put.key().path().equals(SimStore.CLUSTER_ID)
                && put.entry().valueText().contains("gone back in time")
                && cluster.brokers().stream().anyMatch(this::hasCopyAheadOfStore)) {
            isRolledBack = true;
        }
    }

    private boolean hasCopyAheadOfStore(SimBroker broker) {
        SeenBroker last = oracle.lastIncarnation(broker.id);
        long stored = Long.parseLong("0" + cluster.store().text("/brokers/checkpoints/" + broker.id));
        return last != null
                && oracle.isReplaced(new SeenRecord.Member(broker.id, last.incarnation()))
                && stored > 0
                && broker.textOf(Path.of("tidemark.metadata-checkpoint"))
                        .lines()
                        .filter(line -> line.startsWith("sequence="))
                        .anyMatch(line -> Long.parseLong(line.substring("sequence=".length())) > stored);
    }

    /** Called after each change of a store that is rolled back or split. */
    void onChanged(SimStore store, SimStore.State before, List<Change> changes) {
        if (isRolledBack && !isRestoring && before == SimStore.State.OPEN) {
            changes.forEach(this::onSecondHistory);
        }
        // A broker that finds its own epochs repeated begins another repair (R41).
        isRolledBack |= store.state() == SimStore.State.IMPORTING;
        if (isRestoring || before != SimStore.State.IMPORTING || store.state() != SimStore.State.OPEN) {
            return;
        }
        repairs++;
        isRolledBack = false;
        cluster.brokers().forEach(broker -> unaware.add(broker.id));
        cluster.world().trace().line("the store is repaired");
        oracle.sometimes().reached(REPAIRED);
        if (cluster.brokers().stream().anyMatch(this::isAbsent)) {
            oracle.sometimes().reached("metadata repaired without a broker");
        }
        UUID loaded = oracle.admin().loadedId();
        oracle.admin().reload(store.entries());
        if (!Objects.equals(loaded, oracle.admin().loadedId())) {
            throw new SimViolation("C-10", "a repair has dropped the topic under load");
        }
        if (isSplit) {
            oracle.loadControllerEpoch();
            return;
        }
        store.entries().values().stream()
                .filter(entry -> entry.key().path().startsWith(SimStore.DIVERGED))
                .forEach(oracle::onDiverged);
        oracle.models()
                .values()
                .forEach(model -> check(model, oracle.admin().stateOf(SimClient.TOPIC, model.partition)));
    }

    private void onSecondHistory(Change change) {
        if (change instanceof Change.Put put && put.key().path().matches("/brokers/topics/.*/state")) {
            SeenRecord state = SeenRecord.parse(put.entry().valueText());
            // A restored ISR lists absent brokers until it shrinks.
            long present = state.isr().stream()
                    .filter(member -> oracle.registered().containsKey(member.broker()))
                    .count();
            if (state.leader().broker() >= 0 && present >= state.minIsr()) {
                metMinIsr.add(put.key().path());
            }
        }
    }

    /** Even a repair that declares a loss must keep every record, if a member of the ISR was intact. */
    private void check(PartitionModel model, SeenRecord next) {
        cluster.world().trace().line("partition " + model.partition + ": " + next);
        boolean wasComplete = !model.awaitsLoss();
        SeenRecord before = Objects.requireNonNull(model.store(next));
        model.repairEpoch = next.leaderEpoch();
        boolean wasLed = before.leader().broker() >= 0;
        if (wasLed
                && (next.leaderEpoch() <= before.leaderEpoch() || next.partitionEpoch() <= before.partitionEpoch())) {
            throw new SimViolation("C-10", "a repair repeats epochs: before=[" + before + "], next=[" + next + "]");
        }
        for (SimBroker broker : cluster.brokers()) {
            oracle.mirror(broker.id, model.partition).released |= !next.isHolder(broker.id);
        }
        if (isHidden(before, next)) {
            intact(model, next).findFirst().ifPresent(source -> {
                long committedEnd = model.committedEnd();
                oracle.commits().lose(model, source, next.leaderEpoch());
                if (model.committedEnd() < committedEnd) {
                    hiddenLosses.add(new HiddenLoss(model, before, model.committedEnd()));
                }
            });
        }
        if (wasComplete && intact(model, before).findAny().isPresent()) {
            intact(model, next).forEach(mirror -> model.compare(mirror, model.committedEnd(), "C-10"));
        }
    }

    /** Returns whether absent brokers alone could commit, under a min ISR that no other broker has seen (R41). */
    private boolean isHidden(SeenRecord before, SeenRecord next) {
        return before.minIsr() < next.minIsr()
                && Stream.concat(before.isr().stream(), before.elr().stream())
                        .allMatch(member -> isAbsent(cluster.broker(member.broker())));
    }

    private Stream<Mirror> intact(PartitionModel model, SeenRecord record) {
        return record.isr().stream()
                .filter(member -> {
                    SeenBroker process = oracle.lastIncarnation(member.broker());
                    return process != null && member.incarnation() >= process.intactSince();
                })
                .map(member -> oracle.mirror(member.broker(), model.partition))
                .filter(mirror -> !mirror.lost && !mirror.mayLackUnflushed && !mirror.hasRotted);
    }
}
