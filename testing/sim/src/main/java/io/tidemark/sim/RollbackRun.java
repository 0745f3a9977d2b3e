package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.layout.LogFile;
import io.tidemark.wire.GroupsTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

/**
 * Rolls the store of a random cluster back while brokers are down or cut off (R40, R41). Unlike {@link RestoreFaults},
 * it lets brokers without evidence write a second history before the repair.
 */
final class RollbackRun {
    /** The number of topics that the backup has. */
    private static final int OLD_TOPICS = 3;

    private final Scenario scenario;
    private final SimCluster cluster;
    private final RepairRules rules;
    private final SplittableRandom random;
    private final List<RollbackTopic> topics = new ArrayList<>();

    /** The topics whose min ISR or replicas have changed, so that the reporting brokers may know other ones. */
    private final Set<RollbackTopic> changed = new HashSet<>();

    /** The logs for which the brokers cannot rule out a loss, because of their files or their last ISR. */
    private final Set<String> doubtful = new HashSet<>();

    /** The records that a partition has acknowledged after it resumed. */
    private final List<History.Sent> kept = new ArrayList<>();

    private final Set<Integer> lostPower = new TreeSet<>();
    private final List<SimBroker> absent = new ArrayList<>();
    private final SteppedClient client;

    private RollbackRun(Scenario scenario, SplittableRandom random) {
        this.scenario = scenario;
        this.cluster = scenario.cluster;
        this.rules = cluster.oracle().repairs();
        this.random = random;
        this.client = scenario.client.client();
    }

    static void check(long seed, boolean traces) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed7702L);
        try (Scenario scenario = new Scenario(Parameters.plain(random.nextInt(3, 6), 1, 3, 2), seed, traces)) {
            new RollbackRun(scenario, random).play();
        }
    }

    private void play() {
        cluster.addClient().work();
        topics.add(RollbackTopic.underLoad(cluster));
        create(3, 2);
        create(random.nextInt(1, 4), 1);
        for (int i = random.nextInt(6); i > 0; i--) {
            SimBroker restarted = pick(running());
            scenario.kill(restarted);
            scenario.start(restarted);
            topics.forEach(RollbackTopic::commit);
        }
        Runnable finishWorkload = startWorkload();
        scenario.runFor(2 * SECOND_NS);
        // A second history would otherwise create that topic again, and the repair would wait for an operator (R38).
        scenario.await("the groups' topic", () -> cluster.oracle().admin().exists(GroupsTopic.NAME));
        StoreBackup backup = StoreBackup.of(cluster);
        for (int i = random.nextInt(1, 7); i > 0; i--) {
            change();
            write();
        }
        Map<RollbackTopic, SeenRecord> before = new LinkedHashMap<>();
        topics.forEach(topic -> before.put(topic, topic.state()));
        rules.beginSplit();
        rollBack(backup);
        before.forEach(this::checkResumed);
        if (random.nextInt(4) == 0) {
            doubt((log, state) -> dependsOnOneReplica(state));
            RestoreScenarios.restoreRunningCluster(scenario, backup);
            awaitRepair();
        }
        bringBack();
        before.forEach(this::checkRecords);
        topics.subList(1, topics.size()).forEach(RollbackTopic::killClients);
        states().forEach((log, state) ->
                demand("C-10", state.lossEpoch() < 0 || isDoubtful(log, state), "no loss in " + log + ": " + state));

        scenario.await("a full ISR of " + topics.get(0), topics.get(0)::isSettled);
        rules.endSplit();
        topics.get(0).commit();
        finishWorkload.run();
        // The brokers would restore the balance only after minutes.
        for (String name : cluster.oracle().admin().names()) {
            scenario.await("a reply", client.electPreferred(name)::isDone);
        }
        scenario.end();
    }

    /** Starts either a group or transactions, and returns the final check. */
    private Runnable startWorkload() {
        if (random.nextBoolean()) {
            return TransactionWorkload.start(cluster, random.nextLong())::finish;
        }
        GroupWorkload groups = new GroupWorkload(cluster, random.nextLong());
        groups.start();
        return groups::finish;
    }

    private void create(int replicas, int minIsr) {
        List<Integer> assignment = some(replicas);
        topics.add(
                RollbackTopic.create(scenario, "r" + topics.size(), assignment, Math.min(minIsr, assignment.size())));
    }

    private void change() {
        RollbackTopic topic = pick(topics);
        SimBroker broker = pick(cluster.brokers());
        switch (random.nextInt(6)) {
            case 0 -> create(random.nextInt(1, 4), random.nextInt(1, 3));
            case 1 -> {
                changed.add(topic);
                scenario.await("a reply", client.alterTopic(topic.name, Map.of("min.isr", "1"))::isDone);
            }
            case 2 -> {
                changed.add(topic);
                scenario.await("a reply", client.reassign(topic.name, 0, some(random.nextInt(2, 4)))::isDone);
            }
            default -> {
                if (!broker.isRunning()) {
                    scenario.start(broker);
                } else if (running().size() > 1) {
                    scenario.kill(broker);
                }
                scenario.runFor(SECOND_NS);
            }
        }
    }

    /** Some of these writes fail, or are still waiting at the next step. */
    private void write() {
        for (int i = random.nextInt(1, 4); i > 0; i--) {
            topics.forEach(RollbackTopic::send);
            scenario.runFor(SECOND_NS / 10 + random.nextLong(2 * SECOND_NS));
        }
    }

    private void rollBack(StoreBackup backup) {
        List<SimBroker> down =
                cluster.brokers().stream().filter(broker -> !broker.isRunning()).toList();
        boolean startAlone = !down.isEmpty() && random.nextInt(3) == 0;
        topics.forEach(RollbackTopic::send);
        scenario.runFor(random.nextLong(SECOND_NS / 100));
        List<Integer> leaving = some(random.nextInt(3));
        running().stream()
                .filter(broker -> startAlone || leaving.contains(broker.id))
                .forEach(this::takeAway);
        RestoreScenarios.restoreRunningCluster(scenario, backup);
        for (SimBroker broker : down) {
            if (startAlone || random.nextBoolean()) {
                scenario.start(broker);
            } else {
                absent.add(broker);
            }
        }
        if (startAlone) {
            topics.forEach(RollbackTopic::addClient);
            scenario.runFor(SECOND_NS);
            write();
            List.copyOf(absent).stream()
                    .filter(broker -> !leaving.contains(broker.id))
                    .forEach(this::bringBack);
        }
        awaitRepair();
    }

    private void takeAway(SimBroker broker) {
        absent.add(broker);
        switch (random.nextInt(6)) {
            case 0 -> {
                lostPower.add(broker.id);
                broker.powerFail();
                // An empty log may have lost its topic id. It then counts as a copy of a late broker's tail (R41).
                doubt((log, state) -> state.assignment().contains(broker.id) && !hasTopicId(broker, log));
            }
            case 1 -> scenario.cutFromCoordination(broker);
            case 2 -> {
                scenario.cutFromCoordination(broker);
                scenario.isolate(broker);
            }
            default -> broker.kill();
        }
    }

    private static boolean hasTopicId(SimBroker broker, String log) {
        Path file = LogFile.PARTITION_METADATA.in(broker.logDirectory(0).resolveSibling(log));
        try {
            return broker.files().exists(file) && broker.files().sizeOf(file) > 0;
        } catch (IOException failed) {
            throw new IllegalStateException("the file cannot be read: file=" + file, failed);
        }
    }

    /** The operator starts the repair if no broker has evidence. */
    private void awaitRepair() {
        int repairs = rules.repairs();
        BooleanSupplier hasEnded = () -> rules.repairs() > repairs;
        if (!cluster.await(3 * SECOND_NS, () -> isFenced() || hasEnded.getAsBoolean())) {
            RestoreFaults.begin(cluster);
        }
        cluster.await(25 * SECOND_NS, hasEnded);
    }

    /** A partition with enough replicas must resume, and keep what it acknowledges from then on. */
    private void checkResumed(RollbackTopic topic, SeenRecord state) {
        long missing = state.assignment().stream()
                .filter(broker -> lostPower.contains(broker) || absent.contains(cluster.broker(broker)))
                .count();
        // A replica outside the ISR may not know the topic, and then counts as damaged.
        boolean isKnown = topics.indexOf(topic) < OLD_TOPICS
                || state.isr().size() == state.assignment().size();

        if (missing >= state.minIsr() || !isKnown || changed.contains(topic)) {
            return;
        }
        // A broker that has returned during the repair may be late for it.
        cluster.await(
                10 * SECOND_NS, () -> running().stream().allMatch(each -> absent.contains(each) || isRegistered(each)));
        List<SimBroker> reporting = cluster.brokers().stream()
                .filter(each -> !absent.contains(each))
                .toList();
        boolean mayHold = state.canSplit()
                ? RollbackTopic.firstConflict(topic.log, reporting).isPresent()
                : missing > 0 && topic.hasUndecidedConflict(reporting);
        if (topic.isHeld() && mayHold) {
            return;
        }
        demand("L-20", !isFenced() && topic.exists() && !topic.isHeld(), "resumes with enough replicas: " + topic);
        if (state.assignment().size() - missing >= state.minIsr()) {
            kept.addAll(topic.commit());
        }
    }

    private void checkRecords(RollbackTopic topic, SeenRecord before) {
        // A power failure can remove every directory of a new topic.
        if (topics.indexOf(topic) >= OLD_TOPICS && !topic.exists() && lostPower.containsAll(before.assignment())) {
            return;
        }
        // Nothing shows where two histories have parted if one has lost its only copy in a power failure (R39).
        boolean mayLackEvidence =
                (rules.hasSecondHistory() || rules.repairs() > 1) && before.minIsr() == 1 && powerFailures(before) > 0;
        List<Long> lost = topic.check(mayLackEvidence);
        demand("C-10", kept.stream().noneMatch(record -> record.isLost), "a resumed history stays: " + topic);
        boolean needsStray = !lost.isEmpty() && powerFailures(before) == 0;
        demand("C-10", !needsStray || cluster.await(10 * SECOND_NS, topic::hasStray), "a stray log of " + topic);
        topic.checkReportedLoss();
    }

    private void bringBack() {
        boolean wasFenced = isFenced();
        int repairs = rules.repairs();
        while (!absent.isEmpty()) {
            SimBroker broker = pick(absent);
            bringBack(broker);
            scenario.runFor(random.nextLong(SECOND_NS));
            if (random.nextInt(3) == 0) {
                broker.kill();
                scenario.start(broker);
            } else if (random.nextBoolean()) {
                write();
            }
        }
        scenario.await("all registrations", () -> cluster.brokers().stream().allMatch(this::isRegistered));
        demand("L-20", wasFenced || rules.repairs() == repairs, "a return needs no fence");
        // With min ISR 1, or after a power failure, one copy of a tail may be all that is left of a commit.
        doubt((log, state) -> state.isHeld()
                && (state.canSplit() || powerFailures(state) > 0)
                && RollbackTopic.firstConflict(log, cluster.brokers()).isPresent());
        states().forEach((log, state) ->
                demand("L-20", !state.isHeld() || isDoubtful(log, state), log + " resumes without consent: " + state));
        if (cluster.oracle().admin().living().stream().anyMatch(SeenRecord::isHeld)) {
            RestoreFaults.decide(cluster, Set.of());
        }
    }

    private void bringBack(SimBroker broker) {
        absent.remove(broker);
        scenario.heal(broker);
        if (broker.isRunning()) {
            scenario.healCoordination(broker);
        } else {
            scenario.start(broker);
        }
    }

    /** Returns whether acknowledged records may be lost, or the brokers cannot rule that out. */
    private boolean isDoubtful(String log, SeenRecord state) {
        return powerFailures(state) >= state.minIsr()
                || doubtful.contains(log)
                || changed.stream().anyMatch(topic -> topic.log.equals(log));
    }

    private void doubt(BiPredicate<String, SeenRecord> hasReason) {
        states().forEach((log, state) -> {
            if (hasReason.test(log, state)) {
                doubtful.add(log);
            }
        });
    }

    /** Returns the states of all partitions, including those of the groups and transactions, by log name. */
    private Map<String, SeenRecord> states() {
        AdminModel admin = cluster.oracle().admin();
        Map<String, SeenRecord> states = new TreeMap<>();
        for (String name : admin.names()) {
            for (int partition = 0; partition < admin.partitions(name); partition++) {
                states.put(name + "-" + partition, admin.stateOf(name, partition));
            }
        }
        return states;
    }

    /** A partition that has resumed with one member has not met its min ISR since, so one failure is a risk (R40). */
    private boolean dependsOnOneReplica(SeenRecord state) {
        return state.isr().size() + state.elr().size() == 1 && powerFailures(state) > 0;
    }

    private long powerFailures(SeenRecord state) {
        return state.assignment().stream().filter(lostPower::contains).count();
    }

    private boolean isFenced() {
        return cluster.store().state() != SimStore.State.OPEN;
    }

    private boolean isRegistered(SimBroker broker) {
        return cluster.store().entries().containsKey(SimStore.REGISTRATIONS + broker.id);
    }

    private List<SimBroker> running() {
        return cluster.brokers().stream().filter(SimBroker::isRunning).toList();
    }

    /** Returns at most this many running brokers. */
    private List<Integer> some(int count) {
        List<Integer> ids =
                new ArrayList<>(running().stream().map(broker -> broker.id).toList());
        Collections.shuffle(ids, new Random(random.nextLong()));
        return ids.stream().limit(count).toList();
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }
}
