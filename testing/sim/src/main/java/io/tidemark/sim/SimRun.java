package io.tidemark.sim;

import io.tidemark.client.PartitionDescription;
import io.tidemark.pipeline.LaneView.ReplicaView;
import io.tidemark.sim.MixedGroupWorkload.Mix;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seed: starts a cluster, applies load and faults, heals the faults, waits a bounded time for convergence, and
 * compares the replicas.
 */
final class SimRun {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long START_BOUND_NS = 60 * SECOND_NS;
    private static final long FAULTS_NS = 16 * SECOND_NS;
    private static final long LOAD_MAX_NS = 60 * SECOND_NS;
    private static final long HEAL_BOUND_NS = 180 * SECOND_NS;
    /** How long the operator waits before requesting an unclean election. */
    private static final long PATIENCE_NS = 40 * SECOND_NS;

    private static final long QUIET_NS = 8 * SECOND_NS;
    /** How long failure detection stays active after a connection to a live broker was refused. */
    private static final long EVIDENCE_NS = 14 * SECOND_NS;

    private static final int FRAMES_PER_BROKER_AND_SECOND_MAX = 400;
    private static final int ACKS_WANTED = 600;

    private final long seed;
    private final Parameters parameters;
    private final List<Fault> faults;
    private final boolean traces;
    private boolean hasEmbeddedClients;
    /** False if a test or a mutant has chosen the faults. */
    private boolean hasRollbackRun = true;

    private boolean uncleanElection;
    private long crashGapNs = OneCrash.NOT_MEASURED;
    /** Leader changes caused by the final crash check, which do not count towards coverage. */
    private int changesByCrash;

    SimRun(long seed, Parameters parameters, List<Fault> faults, boolean traces) {
        this.seed = seed;
        this.parameters = parameters;
        this.faults = faults;
        this.traces = traces;
        this.hasEmbeddedClients = seed % 3 == 0;
    }

    SimRun withEmbeddedClients(boolean enabled) {
        hasEmbeddedClients = enabled;
        return this;
    }

    static SimRun of(long seed, boolean traces) {
        return of(seed, "", traces);
    }

    /** The plan lists the permitted kinds of faults, separated by spaces; an empty plan permits all. */
    static SimRun of(long seed, String plan, boolean traces) {
        Parameters parameters = Parameters.of(seed);
        SimRun run = new SimRun(seed, parameters, FaultPlan.of(seed, plan, parameters, FAULTS_NS), traces);
        run.hasRollbackRun = plan.isEmpty();
        return run;
    }

    boolean hadUncleanElection() {
        return uncleanElection;
    }

    SimRun with(List<Fault> others) {
        return new SimRun(seed, parameters, others, false).withEmbeddedClients(hasEmbeddedClients);
    }

    /** Violations are returned in the result, not thrown. */
    SimResult run() {
        SimCluster cluster = new SimCluster(seed, parameters, traces);
        Nemesis nemesis = new Nemesis(cluster, seed);
        SimViolation violation = null;
        try {
            play(cluster, nemesis);
            if (hasRollbackRun && nemesis.done().contains(Fault.Kind.ROLL_BACK_STORE)) {
                RollbackRun.check(seed, traces);
            }
        } catch (SimViolation found) {
            violation = found;
        } catch (RuntimeException | Error thrown) {
            violation = new SimViolation("R-02", "uncaught exception in a step: " + thrown, thrown);
        }
        try {
            cluster.close();
        } catch (RuntimeException | Error thrown) {
            // A failure to close matters only if the run has passed.
            if (violation == null) {
                violation = new SimViolation("R-05", "the cluster cannot be closed: " + thrown, thrown);
            }
        }
        return result(cluster, nemesis, violation != null ? violation : leak(cluster));
    }

    /** Checks that every process has released its mappings, however it ended. */
    private static @Nullable SimViolation leak(SimCluster cluster) {
        for (SimBroker broker : cluster.brokers()) {
            if (broker.mappingsLeft() > 0) {
                return new SimViolation(
                        "L-14", "mappings leaked: broker=" + broker.id + ", mappings=" + broker.mappingsLeft());
            }
        }
        return null;
    }

    private SimResult result(SimCluster cluster, Nemesis nemesis, @Nullable SimViolation violation) {
        Oracle oracle = cluster.oracle();
        return new SimResult(
                seed,
                violation,
                uncleanElection,
                cluster.world().trace().value(),
                cluster.world().scheduler().steps(),
                cluster.history().acks(),
                oracle.leaderChanges() - changesByCrash,
                crashGapNs,
                Set.copyOf(nemesis.done()),
                cluster.world().scheduler().elapsedNs(),
                oracle.sometimes().counts(),
                faults,
                violation == null ? List.of() : oracle.table(),
                violation == null ? List.of() : cluster.world().trace().lines());
    }

    /** Chooses the settings with which the brokers start. */
    private void configure(SimCluster cluster, boolean hasTransactions) {
        if (hasEmbeddedClients && new SplittableRandom(seed ^ 0x5eed0084L).nextBoolean()) {
            cluster.brokers().forEach(broker -> broker.rack = "r" + broker.id);
            cluster.clientRack = "r3";
        }
        cluster.hasMajorityRule = parameters.fsynced() && new SplittableRandom(seed ^ 0x5eed0090L).nextBoolean();
        cluster.expiresIds = hasTransactions && new SplittableRandom(seed ^ 0x5eed07a1L).nextInt(3) == 0;
        cluster.evictsIds = hasTransactions && new SplittableRandom(seed ^ 0x5eed07a2L).nextBoolean();
    }

    private void play(SimCluster cluster, Nemesis nemesis) {
        boolean hasTransactions = seed % 20 == 0
                || seed % 20 == 14
                || (parameters.lossy() && (seed % 20 == 2 || seed % 20 == 6 || seed % 20 == 18));
        configure(cluster, hasTransactions);
        boolean hasLimits = RetentionWorkload.limitBrokers(cluster, seed);
        start(cluster);
        if (cluster.hasMajorityRule) {
            allowMajority(cluster);
        }
        CompactionWorkload compaction = seed % 10 == 9 ? new CompactionWorkload(cluster) : null;
        if (compaction != null) {
            compaction.work(new SplittableRandom(seed ^ 0x5eed0c01L));
        }
        MachineWorkload machine = seed % 20 == 13 ? MachineWorkload.start(cluster, seed) : null;
        TransactionWorkload transactions = hasTransactions ? TransactionWorkload.start(cluster, seed) : null;
        RetentionWorkload retention = hasLimits ? RetentionWorkload.start(cluster, seed) : null;
        ConsumedWorkload consumed = seed % 20 == 16 || seed % 20 == 19 ? ConsumedWorkload.start(cluster, seed) : null;
        nemesis.plan(faults);
        if (SlowDisks.areIn(seed)) {
            SlowDisks.vary(cluster, seed);
        }
        startClients(cluster);
        MixedGroupWorkload mixed = null;
        GroupWorkload groups = new GroupWorkload(cluster, seed);
        if (seed % 20 == 16 || seed % 20 == 17) {
            groups.start();
            mixed = new MixedGroupWorkload(cluster, seed, seed % 2 == 0 ? Mix.NATIVE : Mix.COOPERATIVE);
        } else if (seed % 20 == 18) {
            mixed = new MixedGroupWorkload(cluster, seed, Mix.MOSTLY_INCREMENTAL);
        }
        runFaults(cluster);
        converge(cluster, nemesis);
        if (retention != null && !faults.isEmpty()) {
            new RetentionMistakes(cluster, retention, seed).make();
            converge(cluster, nemesis);
        }
        if (transactions != null) {
            transactions.finish();
            awaitConvergence(cluster);
        }
        if (mixed != null) {
            mixed.finish();
        }
        if (consumed != null) {
            consumed.finish();
        }
        checkQuiet(cluster);
        groups.finish();
        if (machine != null) {
            machine.finish();
        }
        if (!cluster.commands().isEmpty()) {
            MoveEnd.moveWithoutFaults(cluster);
        }
        if (SlowDisks.areIn(seed)) {
            SlowDisks.check(cluster);
            converge(cluster, nemesis);
        }
        measureOneCrash(cluster);
        check(cluster);
        if (compaction != null) {
            compaction.check();
        }
        if (retention != null) {
            retention.finish();
        }
    }

    private void measureOneCrash(SimCluster cluster) {
        int changes = cluster.oracle().leaderChanges();
        crashGapNs = OneCrash.check(cluster);
        awaitConvergence(cluster);
        changesByCrash = cluster.oracle().leaderChanges() - changes;
    }

    private void startClients(SimCluster cluster) {
        cluster.clients().forEach(SimClient::work);
        if (seed % 10 == 9) {
            new ConditionalWriters(cluster, cluster.clients().get(0)).work(new SplittableRandom(seed));
        }
        if (seed % 10 == 9 || seed % 20 == 12 || seed % 20 == 15) {
            BarrierReader.work(cluster, new SplittableRandom(seed ^ 0x5eedba22L));
        }
        if (hasEmbeddedClients) {
            cluster.hosts().enable();
        }
    }

    private static void runFaults(SimCluster cluster) {
        cluster.runFor(FAULTS_NS);
        RestoreFaults.awaitRepair(cluster);
        cluster.await(LOAD_MAX_NS, () -> cluster.history().acks() >= ACKS_WANTED);
    }

    private static void allowMajority(SimCluster cluster) {
        SimClient client = cluster.clients().get(0);
        cluster.await(
                START_BOUND_NS,
                client.client().alterTopic(SimClient.TOPIC, Map.of("recovery.quorum", "majority"))::isDone);
    }

    void finish(SimCluster cluster, Nemesis nemesis) {
        converge(cluster, nemesis);
        checkQuiet(cluster);
        check(cluster);
    }

    private void converge(SimCluster cluster, Nemesis nemesis) {
        nemesis.heal();
        SlowDisks.set(cluster, 0);
        require(
                cluster,
                HEAL_BOUND_NS,
                "L-20",
                "no repair ends",
                () -> !cluster.oracle().repairs().isRolledBack());
        MoveEnd.awaitUsableStore(cluster);
        cluster.runFor(2 * SECOND_NS);
        cluster.clients().forEach(SimClient::stopSending);
        cluster.hosts().stopSending();
        require(
                cluster,
                HEAL_BOUND_NS,
                "L-02",
                "sends have no outcome",
                () -> cluster.history().pending() == 0);
        deleteRejectedTopic(cluster);
        // The operator may have to act again: corruption can be detected late, and so can a topic with an unusable
        // name. An election follows a salvage.
        for (int i = 0; i < 4 && !cluster.await(PATIENCE_NS, () -> hasConverged(cluster)) && needsHelp(cluster); i++) {
            deleteRejectedTopic(cluster);
            if (cluster.oracle().admin().living().stream().anyMatch(SeenRecord::isHeld)) {
                RestoreFaults.consent(cluster, nemesis);
            } else if (!nemesis.repairLastCopies() && needsUncleanElection(cluster)) {
                electUnclean(cluster);
            }
        }
        awaitConvergence(cluster);
        if (cluster.brokers().stream().anyMatch(broker -> cluster.network().refusedBy(broker.machine) > 1)) {
            cluster.runFor(EVIDENCE_NS);
            awaitConvergence(cluster);
        }
    }

    private static boolean needsHelp(SimCluster cluster) {
        return AdminFaults.hasRejectedTopic(cluster) || needsUncleanElection(cluster);
    }

    private void electUnclean(SimCluster cluster) {
        uncleanElection = true;
        cluster.world().trace().line("the operator requests an unclean election");
        SimClient client = cluster.clients().get(0);
        cluster.oracle().admin().names().forEach(topic -> {
            var unused = client.client().electUnclean(topic);
        });
    }

    private static void deleteRejectedTopic(SimCluster cluster) {
        for (int attempt = 0; AdminFaults.deleteRejectedTopic(cluster); attempt++) {
            if (attempt == 20) {
                throw new SimViolation("L-08", "a topic with an unusable name cannot be deleted");
            }
            cluster.runFor(2 * SECOND_NS);
        }
    }

    private static void check(SimCluster cluster) {
        checkReplicas(cluster);
        cluster.history().check();
        cluster.history().checkAllRead();
    }

    private void awaitConvergence(SimCluster cluster) {
        // A follower that flushes every batch or is throttled can need longer than the bound.
        if (!new Progress(cluster).await(HEAL_BOUND_NS, () -> hasConverged(cluster))) {
            throw new SimViolation("L-04", "the cluster does not converge: " + whyNotConverged(cluster));
        }
    }

    private void require(
            SimCluster cluster,
            long boundNs,
            String invariant,
            String text,
            java.util.function.BooleanSupplier condition) {
        if (!cluster.await(boundNs, condition)) {
            throw new SimViolation(
                    invariant, text + " within " + boundNs / SECOND_NS + " s: " + whyNotConverged(cluster));
        }
    }

    /** Starts everything, and creates the topic, without faults. */
    void start(SimCluster cluster) {
        for (SimBroker broker : cluster.brokers()) {
            if (!broker.start()) {
                throw new SimViolation("L-01", "broker " + broker.id + " did not start on an empty directory");
            }
        }
        require(
                cluster,
                START_BOUND_NS,
                "L-01",
                "the brokers do not register",
                () -> cluster.oracle().registered().size() == parameters.brokers());
        for (int i = 0; i < parameters.clients(); i++) {
            cluster.addClient();
        }
        createTopic(cluster);
        require(
                cluster,
                START_BOUND_NS,
                "L-01",
                "clients do not learn the topic",
                () -> cluster.clients().stream().allMatch(SimClient::knowsTopic));
    }

    private void createTopic(SimCluster cluster) {
        SimClient client = cluster.clients().get(0);
        for (int attempt = 0; attempt < 10; attempt++) {
            CompletableFuture<Boolean> created = client.client()
                    .createTopic(
                            SimClient.TOPIC,
                            parameters.partitions(),
                            parameters.replicationFactor(),
                            parameters.minIsr(),
                            parameters.fsynced());
            cluster.await(START_BOUND_NS, created::isDone);
            List<PartitionDescription> known = client.client().partitions(SimClient.TOPIC);
            if (known != null || (created.isDone() && !created.isCompletedExceptionally())) {
                // Half of the lossy runs allow unclean elections. The others may lose only records that no disk had.
                if (parameters.lossy() && seed % 2 == 0) {
                    var unused = client.client()
                            .alterTopic(SimClient.TOPIC, Map.of("unclean.leader.election.enable", "true"));
                }
                return;
            }
        }
        throw new SimViolation("L-01", "the topic cannot be created");
    }

    private boolean hasConverged(SimCluster cluster) {
        return whyNotConverged(cluster).isEmpty();
    }

    /** Returns an empty string if the cluster has converged. */
    private String whyNotConverged(SimCluster cluster) {
        Oracle oracle = cluster.oracle();
        if (oracle.registered().size() < parameters.brokers()) {
            return "registered are " + oracle.registered() + ", failed: "
                    + oracle.failures().failedBrokers();
        }
        if (cluster.history().pending() > 0) {
            return cluster.history().pending() + " sends have no outcome";
        }
        for (PartitionModel model : oracle.models().values()) {
            String why = whyNotConverged(cluster, model);
            if (!why.isEmpty()) {
                return "partition " + model.partition + ": " + why;
            }
        }
        return oracle.models().size() < parameters.partitions()
                ? "partitions are missing"
                : oracle.admin().whyNotConverged(cluster);
    }

    private static String whyNotConverged(SimCluster cluster, PartitionModel model) {
        SeenRecord record = model.record;
        if (record == null) {
            return "it has no partition state";
        }
        SeenBroker leader = cluster.oracle().registered().get(record.leader().broker());
        if (leader == null || leader.incarnation() != record.leader().incarnation()) {
            return "its leader is gone: " + record;
        }
        if (record.isr().size() < record.assignment().size()) {
            return "its ISR lacks members: " + record;
        }
        if (record.durability().equals("FSYNCING")) {
            return "its leader has not yet reported the fsync of the ISR: " + record;
        }
        if (record.isLossy() && record.lossFrom() < 0) {
            return "its leader has not yet reported the first lost offset: " + record;
        }
        for (int broker : record.assignment()) {
            Mirror mirror = cluster.oracle().mirror(broker, model.partition);
            if (mirror.rotten != null) {
                return "broker " + broker + " has bit rot: " + mirror.rotten;
            }
            boolean leads = broker == record.leader().broker();
            if (!mirror.role.equals(leads ? "LEADER" : "FOLLOWER")
                    || mirror.epoch != record.leaderEpoch()
                    || mirror.highWatermark != mirror.end()
                    || mirror.end() != model.committedEnd()) {
                return "broker " + broker + " is " + mirror.role + " in epoch " + mirror.epoch + ", logEnd="
                        + mirror.end() + ", highWatermark=" + mirror.highWatermark + ", committedEnd="
                        + model.committedEnd() + ": " + record;
            }
        }
        for (SimClient client : cluster.allClients()) {
            if (!client.isWorking()) {
                return client.name + " does not know the topic";
            }
            if (client.positionOf(model.partition) != model.committedEnd()) {
                return client.name + " has read up to " + client.positionOf(model.partition) + " of "
                        + model.committedEnd();
            }
        }
        return "";
    }

    /** Returns whether a partition has no complete replica, and so needs an operator. */
    private static boolean needsUncleanElection(SimCluster cluster) {
        Oracle oracle = cluster.oracle();
        return oracle.admin().living().stream().anyMatch(record -> !record.hasElectable(oracle.registered()))
                || oracle.models().values().stream()
                        .anyMatch(model ->
                                model.record != null && !model.record.hasElectable(oracle.intact(model.partition)));
    }

    /** An idle cluster must have no metadata writes, no elections and little traffic. */
    private void checkQuiet(SimCluster cluster) {
        int writes = cluster.oracle().recordWrites();
        long frames = cluster.network().framesSent();
        cluster.runFor(QUIET_NS);
        for (SimBroker broker : cluster.brokers()) {
            for (ReplicaView view : broker.replicas()) {
                if (view.isProposing()) {
                    throw new SimViolation("L-06", "a change of an ISR is still in flight: " + view);
                }
            }
        }
        if (cluster.oracle().recordWrites() != writes) {
            throw new SimViolation(
                    "L-11",
                    "partition states changed in an idle cluster: before=" + writes + ", after="
                            + cluster.oracle().recordWrites());
        }
        long perSecond = (cluster.network().framesSent() - frames) * SECOND_NS / QUIET_NS;
        if (perSecond > (long) FRAMES_PER_BROKER_AND_SECOND_MAX * parameters.brokers()) {
            throw new SimViolation("L-12", "a quiet cluster sends " + perSecond + " frames per second");
        }
    }

    /** Checks that all logs are byte-identical to the committed log. */
    private static void checkReplicas(SimCluster cluster) {
        for (SimBroker broker : cluster.brokers()) {
            for (ReplicaView view : cluster.oracle().loaded(broker)) {
                PartitionModel model = cluster.oracle().model(view.partition());
                SeenRecord record = model.record;
                if (record == null || !record.assignment().contains(broker.id)) {
                    continue;
                }
                Mirror copy = new Mirror(broker, view.partition());
                copy.start = view.logStartOffset();
                copy.batches.addAll(copy.stored.readNew(view.logStartOffset(), view.logEndOffset()));
                model.compare(copy, model.committedEnd(), "L-04");
                if (copy.end() != model.committedEnd()) {
                    throw new SimViolation(
                            "L-04",
                            "the log of broker " + broker.id + " ends at " + copy.end() + ", committed is "
                                    + model.committedEnd());
                }
            }
        }
    }
}
