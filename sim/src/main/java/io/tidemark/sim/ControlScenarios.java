package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.client.internal.SteppedClient;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Brokers leave, controllers die and topics are deleted: what the control plane owes to everybody then. */
final class ControlScenarios {
    private static final String SIDE = "side";
    private static final int MANY = 60;

    // C-06, KIP-841, R=3, minIsr=2: the leader stops in good order. When its registration ends, another one leads, and
    // no ISR has it: nobody waits for its session.
    void shouldLeadNothingWhenItsRegistrationEnds() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(5);
            a.beginClose(() -> scenario.cluster.oracle().onDied(a));
            scenario.stepUntil(
                    "the end of the registration of A",
                    () -> !scenario.cluster.oracle().registered().containsKey(a.id));
            Scenario.demand("C-06", scenario.leader() != a, "another one leads: " + scenario.record());
            Scenario.demand("C-06", !scenario.isInSync(a), "no ISR has it: " + scenario.record());
            scenario.await("A has stopped", () -> !a.isRunning());
            scenario.commit(5);
            scenario.restart(a);
            scenario.end();
        }
    }

    // C-03, CP-02: a deletion comes once more, late; the topic of this name is another one by now.
    void shouldSpareATopicThatWasMadeAfterTheDeletion() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SteppedClient client = scenario.client.client();
            AdminModel model = scenario.cluster.oracle().admin();
            await(scenario, client.createTopic(SIDE, 2, 3, 2, false));
            UUID first = model.idOf(SIDE);
            await(scenario, client.deleteTopic(SIDE, first));
            assertFalse(model.lives(SIDE));
            await(scenario, client.createTopic(SIDE, 1, 3, 2, false));
            UUID second = model.idOf(SIDE);
            await(scenario, client.deleteTopic(SIDE, first));
            Scenario.demand("C-03", model.lives(SIDE), "the later topic lives: topicId=" + second);
            scenario.end();
        }
    }

    // C-02, L-08: the controller dies as soon as a topic has its tombstone, and so does who asked for that; the next
    // one removes the rest.
    void shouldFinishTheDeletionOfAControllerThatDied() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SteppedClient client = scenario.cluster.addClient().client();
            AdminModel model = scenario.cluster.oracle().admin();
            await(scenario, client.createTopic(SIDE, 3, 3, 2, false));
            var unused = client.deleteTopic(SIDE);
            scenario.stepUntil("the tombstone", () -> !model.lives(SIDE));
            scenario.cluster.replaceClient(1);
            SimBroker controller = scenario.controller();
            scenario.kill(controller);
            scenario.commit(2);
            scenario.restart(controller);
            scenario.end();
        }
    }

    // L-16, R=3, minIsr=2: whoever of five brokers dies, what is sent then is acknowledged before the session of the
    // dead one could have ended, and without a send that fails.
    void shouldGoOnBeforeTheSessionEndsWhoeverDies() {
        for (int victim = 1; victim <= 5; victim++) {
            try (Scenario scenario = new Scenario(5, 3, 2)) {
                scenario.commit(5);
                SimBroker dead = scenario.cluster.broker(victim);
                long killedNs = scenario.cluster.world().scheduler().nowNs();
                scenario.kill(dead);
                scenario.commit(3);
                long gapNs = scenario.cluster.world().scheduler().nowNs() - killedNs;
                long sessionNs = scenario.cluster.world().knobs().sessionTtl().toNanos();
                assertTrue(gapNs < sessionNs, "victim=" + victim + ", gapNs=" + gapNs + ", sessionNs=" + sessionNs);
                scenario.restart(dead);
                scenario.end();
            }
        }
    }

    // R-02, R=3, minIsr=1: the controller's conductor stands still for a minute, while its session is renewed as ever.
    // Then the leader of a partition dies.
    void shouldReplaceAControllerThatStandsStill() {
        try (Scenario scenario = new Scenario(4, 3, 1)) {
            SimBroker controller = scenario.controller();
            scenario.commit(3);
            scenario.life(controller).stallConductor(60 * SECOND_NS);
            scenario.await(
                    "another controller", () -> scenario.controller() != controller && scenario.leader() != controller);
            SimBroker leader = scenario.leader();
            scenario.kill(leader);
            scenario.commit(3);
            assertEquals(1, scenario.life(controller).broker.counters().get("conductor.stalls"));
            scenario.restart(leader);
            scenario.await(
                    "the return of the old controller",
                    () -> scenario.cluster.oracle().registered().containsKey(controller.id));
            scenario.end();
        }
    }

    // L-16, R=2, minIsr=1: the only follower of a dead leader is the controller, and the third broker had nothing to do
    // with either. Its connection as a neighbour makes it the second witness.
    void shouldReplaceALeaderSoonWhoseOnlyFollowerIsTheController() {
        try (Scenario scenario = new Scenario(3, 2, 1)) {
            scenario.leadBesideTheController();
            for (int i = 0; i < 12 && scenario.controller() != scenario.replica(0, scenario.leader()); i++) {
                SimBroker free = scenario.controller();
                scenario.kill(free);
                scenario.await("another controller", () -> scenario.controller() != free);
                scenario.restart(free);
                scenario.leadBesideTheController();
            }
            SimBroker leader = scenario.leader();
            assertEquals(scenario.replica(0, leader), scenario.controller());
            scenario.runFor(2 * SECOND_NS);
            scenario.kill(leader);
            scenario.runFor(SECOND_NS / 2);
            if (scenario.leader() == leader) {
                throw new SimViolation("L-16", "nobody leads half a second after a death: " + scenario.record());
            }
            scenario.commit(1);
            scenario.end();
        }
    }

    // C-08, R=3, minIsr=2: a broker that leads a third of many partitions dies. What the others ask of the service
    // grows with the partitions that change, and nobody reads everything anew.
    void shouldAskLittleOfTheServiceWhenManyLeadersDie() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            AdminModel model = scenario.cluster.oracle().admin();
            await(scenario, scenario.client.client().createTopic(SIDE, MANY, 3, 2, false));
            scenario.runFor(3 * SECOND_NS);
            SimBroker dead = scenario.controller() == scenario.cluster.broker(1)
                    ? scenario.cluster.broker(2)
                    : scenario.cluster.broker(1);
            int before = requestsOfOthers(scenario, dead);
            scenario.kill(dead);
            scenario.await(
                    "leaders for all",
                    () -> model.living().stream()
                            .noneMatch(record -> record.leader().broker() == dead.id));
            scenario.runFor(SECOND_NS);
            int asked = requestsOfOthers(scenario, dead) - before;
            Scenario.demand("C-08", asked <= 2 * MANY, "few requests: partitions=" + MANY + ", requests=" + asked);
            scenario.restart(dead);
            scenario.end();
        }
    }

    private static int requestsOfOthers(Scenario scenario, SimBroker than) {
        return scenario.cluster.brokers().stream()
                .filter(broker -> broker != than)
                .mapToInt(broker -> scenario.life(broker).coordination.requests())
                .sum();
    }

    private static void await(Scenario scenario, CompletableFuture<?> answer) {
        scenario.await("an answer", answer::isDone);
    }

    // F43, L-01, R=3, minIsr=2: the service tells nobody that the controller has gone, which services have done. Its
    // successor finds out by itself.
    void shouldMissNoChangeForEver() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker dead = scenario.controller();
            long term = scenario.cluster.oracle().controllerEpoch();
            List<SimBroker> others = scenario.cluster.brokers().stream()
                    .filter(broker -> broker != dead)
                    .toList();
            others.forEach(scenario::holdWatches);
            scenario.kill(dead);
            scenario.runFor(30 * SECOND_NS);
            others.forEach(scenario::loseWatches);
            scenario.runFor(300 * SECOND_NS);
            scenario.await("another controller", () -> scenario.cluster.oracle().controllerEpoch() > term);
            scenario.restart(dead);
            scenario.commit(3);
            scenario.end();
        }
    }
}
