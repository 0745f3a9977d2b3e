package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.internal.SteppedClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Rolls the store of a random cluster back while brokers are down or cut off (R40, R41). Unlike {@link RestoreFaults},
 * it lets brokers without evidence write a second history before the repair.
 */
final class RollbackRun {
    private final Scenario scenario;
    private final SimCluster cluster;
    private final SplittableRandom random;
    private final List<RollbackTopic> topics = new ArrayList<>();

    /** The topics whose min ISR or replicas have changed, so that the reporting brokers may know other ones. */
    private final Set<RollbackTopic> changed = new HashSet<>();

    /** The topics for which the brokers cannot rule out a loss, because of their logs or their last ISR. */
    private final Set<RollbackTopic> doubtful = new HashSet<>();

    private final Set<Integer> lostPower = new TreeSet<>();
    private final List<SimBroker> absent = new ArrayList<>();
    private SteppedClient client;
    private boolean hasSecondHistory;

    private RollbackRun(Scenario scenario, SplittableRandom random) {
        this.scenario = scenario;
        this.cluster = scenario.cluster;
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
        cluster.oracle().repairs().isSplit = true;
        create(3, 2);
        create(3, 2);
        create(random.nextInt(1, 4), 1);
        for (int i = random.nextInt(6); i > 0; i--) {
            SimBroker restarted = pick(running());
            restarted.kill();
            scenario.start(restarted);
            topics.forEach(topic -> topic.commit(client));
        }
        scenario.runFor(2 * SECOND_NS);
        StoreBackup backup = StoreBackup.of(cluster);
        for (int i = random.nextInt(1, 7); i > 0; i--) {
            change();
            write();
        }
        Map<RollbackTopic, SeenRecord> before = new LinkedHashMap<>();
        topics.forEach(topic -> before.put(topic, topic.state()));
        rollBack(backup);
        Set<String> kept = new TreeSet<>();
        before.forEach((topic, state) -> checkResumed(topic, state, kept));
        if (random.nextInt(4) == 0) {
            topics.stream().filter(this::dependsOnOneReplica).forEach(doubtful::add);
            RestoreScenarios.restoreRunningCluster(scenario, backup);
            awaitRepair();
        }
        bringBack();
        // A power failure can remove the only directory of a new topic.
        topics.subList(3, topics.size())
                .removeIf(topic -> !topic.exists()
                        && lostPower.containsAll(
                                Objects.requireNonNull(before.get(topic)).assignment()));
        for (RollbackTopic topic : topics) {
            // Nothing shows where two histories have parted if one has lost its records in a power failure (R39).
            boolean mayLackEvidence =
                    hasSecondHistory && topic.exists() && topic.state().canSplit() && powerFailures(topic.state()) > 0;
            Set<String> lost = topic.check(mayLackEvidence);
            demand("C-10", Collections.disjoint(lost, kept), "a resumed history stays: " + topic);
            boolean needsStray = !lost.isEmpty() && lostPower.isEmpty();
            demand("C-10", !needsStray || cluster.await(10 * SECOND_NS, topic::hasStray), "a stray log of " + topic);
            demand("C-10", isDoubtful(topic) || topic.state().lossEpoch() < 0, "no declared loss in " + topic);
        }
    }

    private void create(int replicas, int minIsr) {
        List<Integer> assignment = some(replicas);
        topics.add(new RollbackTopic(
                scenario, client, "r" + topics.size(), assignment, Math.min(minIsr, assignment.size())));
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
                    broker.kill();
                }
                scenario.runFor(SECOND_NS);
            }
        }
    }

    /** Some of these writes fail, or are still waiting at the next step. */
    private void write() {
        for (int i = random.nextInt(1, 4); i > 0; i--) {
            send();
            scenario.runFor(SECOND_NS / 10 + random.nextLong(2 * SECOND_NS));
        }
    }

    private void send() {
        for (RollbackTopic topic : topics) {
            var unused = topic.send(client);
        }
    }

    private void rollBack(StoreBackup backup) {
        List<SimBroker> down =
                cluster.brokers().stream().filter(broker -> !broker.isRunning()).toList();
        hasSecondHistory = !down.isEmpty() && random.nextInt(3) == 0;
        send();
        scenario.runFor(random.nextLong(SECOND_NS / 100));
        List<Integer> leaving = some(random.nextInt(3));
        running().stream()
                .filter(broker -> hasSecondHistory || leaving.contains(broker.id))
                .forEach(this::takeAway);
        RestoreScenarios.restoreRunningCluster(scenario, backup);
        for (SimBroker broker : down) {
            if (hasSecondHistory || random.nextBoolean()) {
                scenario.start(broker);
            } else {
                absent.add(broker);
            }
        }
        if (hasSecondHistory) {
            client = cluster.addClient().client();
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
            }
            case 1 -> scenario.cutFromCoordination(broker);
            case 2 -> {
                scenario.cutFromCoordination(broker);
                scenario.isolate(broker);
            }
            default -> broker.kill();
        }
    }

    /** The operator starts the repair if no broker has evidence. */
    private void awaitRepair() {
        int repairs = cluster.oracle().repairs().repairs();
        BooleanSupplier hasEnded = () -> cluster.oracle().repairs().repairs() > repairs;
        if (!cluster.await(3 * SECOND_NS, () -> isFenced() || hasEnded.getAsBoolean())) {
            RestoreFaults.begin(cluster);
        }
        cluster.await(25 * SECOND_NS, hasEnded);
        client = cluster.addClient().client();
    }

    /** A partition with enough replicas must resume, and keep what it acknowledges from then on. */
    private void checkResumed(RollbackTopic topic, SeenRecord state, Set<String> kept) {
        long missing = state.assignment().stream()
                .filter(broker -> lostPower.contains(broker) || absent.contains(cluster.broker(broker)))
                .count();
        // A replica outside the ISR may not know the topic, and then counts as damaged.
        boolean isKnown = topics.indexOf(topic) < 3
                || state.isr().size() == state.assignment().size();

        if (missing >= state.minIsr() || !isKnown || changed.contains(topic)) {
            return;
        }
        // A broker that has returned during the repair may be late for it.
        cluster.await(
                10 * SECOND_NS, () -> running().stream().allMatch(each -> absent.contains(each) || isRegistered(each)));
        // An absent replica may have helped to commit either of two conflicting tails.
        List<SimBroker> reporting = cluster.brokers().stream()
                .filter(each -> !absent.contains(each))
                .toList();
        if (topic.isHeld() && (state.canSplit() || (hasSecondHistory && missing > 0)) && topic.hasConflict(reporting)) {
            return;
        }
        demand("L-20", !isFenced() && topic.exists() && !topic.isHeld(), "resumes without " + absent + ": " + topic);
        if (state.assignment().size() - missing >= state.minIsr()) {
            topic.commit(client);
            kept.addAll(topic.acknowledged.keySet());
        }
    }

    private void bringBack() {
        boolean wasFenced = isFenced();
        int repairs = cluster.oracle().repairs().repairs();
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
        demand("L-20", wasFenced || cluster.oracle().repairs().repairs() == repairs, "a return needs no fence");
        for (RollbackTopic topic : topics) {
            if (topic.isHeld() && topic.state().canSplit() && topic.hasConflict(cluster.brokers())) {
                doubtful.add(topic);
            }
            demand("L-20", !topic.isHeld() || isDoubtful(topic), "resumes without consent: " + topic);
        }
        if (topics.stream().anyMatch(RollbackTopic::isHeld)) {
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
    private boolean isDoubtful(RollbackTopic topic) {
        SeenRecord state = topic.state();
        return powerFailures(state) >= state.minIsr() || changed.contains(topic) || doubtful.contains(topic);
    }

    /** A partition that has resumed with one member has not met its min ISR since, so one failure is a risk (R40). */
    private boolean dependsOnOneReplica(RollbackTopic topic) {
        return topic.exists()
                && topic.state().isr().size() + topic.state().elr().size() == 1
                && powerFailures(topic.state()) > 0;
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
