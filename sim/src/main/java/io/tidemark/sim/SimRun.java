package io.tidemark.sim;

import io.tidemark.client.PartitionDescription;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One seed: a cluster is started and loaded while its plan of faults goes on; then everything is healed and the cluster
 * has to come to rest within a bound; then what is left is compared.
 */
final class SimRun {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long START_BOUND_NS = 60 * SECOND_NS;
    private static final long FAULTS_NS = 16 * SECOND_NS;
    private static final long LOAD_MAX_NS = 60 * SECOND_NS;
    private static final long HEAL_BOUND_NS = 180 * SECOND_NS;
    /** How long an operator waits until he gives records up for a leader, where nobody is left who has all. */
    private static final long PATIENCE_NS = 40 * SECOND_NS;

    private static final long QUIET_NS = 8 * SECOND_NS;
    /** A broker that was refused in the name of is held for dead for a while, and others are asked about it. */
    private static final long EVIDENCE_NS = 14 * SECOND_NS;

    private static final int FRAMES_PER_BROKER_AND_SECOND_MAX = 400;
    private static final int ACKS_WANTED = 600;

    private final long seed;
    private final Knobs knobs;
    private final List<Fault> faults;
    private final boolean prints;
    private boolean hasEmbeddedClients;
    private boolean recordsGivenUp;
    private long crashGapNs = OneCrash.NOT_MEASURED;
    /** Leaders that changed after the load and its faults: they do not make a run count. */
    private int changesByCrash;

    SimRun(long seed, Knobs knobs, List<Fault> faults, boolean prints) {
        this.seed = seed;
        this.knobs = knobs;
        this.faults = faults;
        this.prints = prints;
        this.hasEmbeddedClients = seed % 3 == 0;
    }

    SimRun withEmbeddedClients(boolean enabled) {
        hasEmbeddedClients = enabled;
        return this;
    }

    /** The run that a seed draws. */
    static SimRun of(long seed, boolean prints) {
        return of(seed, "", prints);
    }

    /**
     * The run that a seed draws from some kinds of faults.
     *
     * @param plan kinds of faults, with blanks between them; empty for any
     */
    static SimRun of(long seed, String plan, boolean prints) {
        Knobs knobs = Knobs.of(seed);
        return new SimRun(seed, knobs, FaultPlan.of(seed, plan, knobs, FAULTS_NS), prints);
    }

    Knobs knobs() {
        return knobs;
    }

    List<Fault> faults() {
        return faults;
    }

    /** Whether an operator had to give records up, since nobody was left who surely had all. */
    boolean areRecordsGivenUp() {
        return recordsGivenUp;
    }

    /** The same run with other faults. */
    SimRun with(List<Fault> others) {
        return new SimRun(seed, knobs, others, false).withEmbeddedClients(hasEmbeddedClients);
    }

    /** Runs it; never throws because of what is judged. */
    SimResult run() {
        SimCluster cluster = new SimCluster(seed, knobs, prints);
        Nemesis nemesis = new Nemesis(cluster, seed);
        SimViolation violation = null;
        try {
            play(cluster, nemesis);
        } catch (SimViolation found) {
            violation = found;
        } catch (RuntimeException | Error thrown) {
            violation = new SimViolation("R-02", "thrown out of a step: " + thrown, thrown);
        }
        try {
            cluster.close();
        } catch (RuntimeException | Error thrown) {
            // After a violation the rest need not be in order; after a good run it must be.
            if (violation == null) {
                violation = new SimViolation("R-05", "the cluster cannot be closed: " + thrown, thrown);
            }
        }
        return result(cluster, nemesis, violation != null ? violation : leak(cluster));
    }

    /** Whoever has ended has given its mappings back, however it ended. */
    private static @Nullable SimViolation leak(SimCluster cluster) {
        for (SimBroker broker : cluster.brokers()) {
            if (broker.mappingsLeft() > 0) {
                return new SimViolation(
                        "L-14", "mappings are left: broker=" + broker.id + ", mappings=" + broker.mappingsLeft());
            }
        }
        return null;
    }

    private SimResult result(SimCluster cluster, Nemesis nemesis, @Nullable SimViolation violation) {
        Oracle oracle = cluster.oracle();
        return new SimResult(
                seed,
                violation,
                recordsGivenUp,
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

    private void play(SimCluster cluster, Nemesis nemesis) {
        start(cluster);
        nemesis.plan(faults);
        cluster.clients().forEach(SimClient::work);
        if (hasEmbeddedClients) {
            cluster.hosts().enable();
        }
        cluster.runFor(FAULTS_NS);
        cluster.await(LOAD_MAX_NS, () -> cluster.history().acks() >= ACKS_WANTED);
        comeToRest(cluster, nemesis);
        int changes = cluster.oracle().leaderChanges();
        crashGapNs = OneCrash.judge(cluster);
        awaitRest(cluster);
        changesByCrash = cluster.oracle().leaderChanges() - changes;
        check(cluster);
    }

    /** Ends all faults, demands rest within a bound, and checks what is left. */
    void finish(SimCluster cluster, Nemesis nemesis) {
        comeToRest(cluster, nemesis);
        check(cluster);
    }

    private void comeToRest(SimCluster cluster, Nemesis nemesis) {
        nemesis.heal();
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
        // What an operator sees may change while he acts: a damaged log is noticed when somebody reads it, and a topic
        // that no disk takes may be made after he has looked for one.
        for (int i = 0; i < 3 && !cluster.await(PATIENCE_NS, () -> isAtRest(cluster)) && needsHelp(cluster); i++) {
            deleteRejectedTopic(cluster);
            if (isHopeless(cluster)) {
                giveUpRecords(cluster);
            }
        }
        awaitRest(cluster);
        if (cluster.brokers().stream().anyMatch(broker -> cluster.network().refusedBy(broker.machine) > 1)) {
            cluster.runFor(EVIDENCE_NS);
            awaitRest(cluster);
        }
        checkQuiet(cluster);
    }

    private static boolean needsHelp(SimCluster cluster) {
        return AdminFaults.hasRejectedTopic(cluster) || isHopeless(cluster);
    }

    private void giveUpRecords(SimCluster cluster) {
        recordsGivenUp = true;
        cluster.world().trace().line("an operator gives records up");
        SimClient client = cluster.clients().get(0);
        cluster.oracle().admin().names().forEach(topic -> {
            var unused = client.client().electUnclean(topic);
        });
    }

    private static void deleteRejectedTopic(SimCluster cluster) {
        for (int attempt = 0; AdminFaults.deleteRejectedTopic(cluster); attempt++) {
            if (attempt == 20) {
                throw new SimViolation("L-08", "a topic that no disk takes cannot be deleted");
            }
            cluster.runFor(2 * SECOND_NS);
        }
    }

    private static void check(SimCluster cluster) {
        checkReplicas(cluster);
        cluster.history().check();
        cluster.history().checkAllRead();
    }

    private void awaitRest(SimCluster cluster) {
        // A follower that fetches batch by batch, and forces each, may have much to fetch: as long as it comes closer.
        long committedBefore;
        do {
            committedBefore = committed(cluster);
            if (cluster.await(HEAL_BOUND_NS, () -> isAtRest(cluster))) {
                return;
            }
        } while (committed(cluster) > committedBefore);
        throw new SimViolation("L-04", "the cluster does not come to rest: " + whyNotAtRest(cluster));
    }

    private static long committed(SimCluster cluster) {
        return cluster.oracle().models().values().stream()
                .mapToLong(PartitionModel::committedEnd)
                .sum();
    }

    private void require(
            SimCluster cluster,
            long boundNs,
            String invariant,
            String text,
            java.util.function.BooleanSupplier condition) {
        if (!cluster.await(boundNs, condition)) {
            throw new SimViolation(invariant, text + " within " + boundNs / SECOND_NS + " s: " + whyNotAtRest(cluster));
        }
    }

    /** Starts everything, and creates the topic, without faults. */
    void start(SimCluster cluster) {
        for (SimBroker broker : cluster.brokers()) {
            if (!broker.start()) {
                throw new SimViolation("L-01", "broker " + broker.id + " did not start on an empty folder");
            }
        }
        require(
                cluster,
                START_BOUND_NS,
                "L-01",
                "the brokers do not register",
                () -> cluster.oracle().registered().size() == knobs.brokers());
        for (int i = 0; i < knobs.clients(); i++) {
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
                            knobs.partitions(),
                            knobs.replicationFactor(),
                            knobs.minIsr(),
                            knobs.fsynced());
            cluster.await(START_BOUND_NS, created::isDone);
            List<PartitionDescription> known = client.client().partitions(SimClient.TOPIC);
            if (known != null || (created.isDone() && !created.isCompletedExceptionally())) {
                // Half of these topics must not lose records for want of a leader, and lose only what no disk had.
                if (knobs.lossy() && seed % 2 == 0) {
                    var unused = client.client()
                            .alterTopic(SimClient.TOPIC, Map.of("unclean.leader.election.enable", "true"));
                }
                return;
            }
        }
        throw new SimViolation("L-01", "the topic cannot be created");
    }

    // Rest.

    private boolean isAtRest(SimCluster cluster) {
        return whyNotAtRest(cluster).isEmpty();
    }

    /** What is still missing; empty if nothing is. */
    private String whyNotAtRest(SimCluster cluster) {
        Oracle oracle = cluster.oracle();
        if (oracle.registered().size() < knobs.brokers()) {
            return "registered are " + oracle.registered() + ", gave up: "
                    + oracle.failures().gaveUp();
        }
        if (cluster.history().pending() > 0) {
            return cluster.history().pending() + " sends have no outcome";
        }
        for (PartitionModel model : oracle.models().values()) {
            String why = whyNotAtRest(cluster, model);
            if (!why.isEmpty()) {
                return "partition " + model.partition + ": " + why;
            }
        }
        return oracle.models().size() < knobs.partitions()
                ? "partitions are missing"
                : oracle.admin().whyNotAtRest(cluster);
    }

    private static String whyNotAtRest(SimCluster cluster, PartitionModel model) {
        SeenRecord record = model.record;
        if (record == null) {
            return "it has no record";
        }
        SeenBroker leader = cluster.oracle().registered().get(record.leader().broker());
        if (leader == null || leader.incarnation() != record.leader().incarnation()) {
            return "its leader is gone: " + record;
        }
        if (record.isr().size() < record.assignment().size()) {
            return "its ISR lacks members: " + record;
        }
        if (record.isLossy() && record.lossFrom() < 0) {
            return "its leader has not said yet from where records may be lost: " + record;
        }
        for (int broker : record.assignment()) {
            Mirror mirror = cluster.oracle().mirror(broker, model.partition);
            if (mirror.rotten != null) {
                return "broker " + broker + " has bytes that its disk has changed: " + mirror.rotten;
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

    /** Whether a partition has no member left that surely has all: then it must wait for its operator. */
    private static boolean isHopeless(SimCluster cluster) {
        Oracle oracle = cluster.oracle();
        return oracle.admin().living().stream().anyMatch(record -> !record.hasElectable(oracle.registered()))
                || oracle.models().values().stream()
                        .anyMatch(model ->
                                model.record != null && !model.record.hasElectable(oracle.intact(model.partition)));
    }

    /** A cluster at rest has no write under way, makes none, holds no elections and sends few messages. */
    private void checkQuiet(SimCluster cluster) {
        int writes = cluster.oracle().recordWrites();
        long frames = cluster.network().framesSent();
        cluster.runFor(QUIET_NS);
        for (SimBroker broker : cluster.brokers()) {
            for (ReplicaView view : broker.replicas()) {
                if (view.isProposing()) {
                    throw new SimViolation("L-06", "a change of an ISR is still under way: " + view);
                }
            }
        }
        if (cluster.oracle().recordWrites() != writes) {
            throw new SimViolation(
                    "L-11",
                    "records changed in a quiet cluster: before=" + writes + ", after="
                            + cluster.oracle().recordWrites());
        }
        long perSecond = (cluster.network().framesSent() - frames) * SECOND_NS / QUIET_NS;
        if (perSecond > (long) FRAMES_PER_BROKER_AND_SECOND_MAX * knobs.brokers()) {
            throw new SimViolation("L-12", "a quiet cluster sends " + perSecond + " frames per second");
        }
    }

    /** The logs are the same in every byte, and are what was committed. */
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
