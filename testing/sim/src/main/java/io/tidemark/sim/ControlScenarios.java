package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.client.internal.SteppedClient;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The control plane: controlled shutdown, controller failover and topic deletion. */
final class ControlScenarios {
    private static final String SIDE = "side";
    private static final int MANY = 60;

    // C-06, KIP-841: a broker that shuts down leaves all leaderships and ISRs before it deregisters.
    void shouldHandOverAllPartitionsBeforeDeregistering(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(5);
        SimCoordination controller = scenario.process(scenario.controller()).coordination;
        controller.holdRecords();
        a.beginClose(() -> scenario.cluster.oracle().onDied(a));
        scenario.runFor(SECOND_NS / 4);
        Scenario.demand("C-06", scenario.isRegistered(a), "it waits for the election: " + scenario.record());
        controller.releaseCommits();
        scenario.stepUntil("the end of the registration of A", () -> !scenario.isRegistered(a));
        Scenario.demand("C-06", scenario.leader() != a, "another one leads: " + scenario.record());
        Scenario.demand("C-06", !scenario.isInSync(a), "no ISR has it: " + scenario.record());
        scenario.await("A has stopped", () -> !a.isRunning());
        scenario.commit(5);
        scenario.restart(a);
    }

    // C-03, CP-02: a duplicate delete request arrives after the topic was recreated.
    void shouldKeepARecreatedTopicAfterADuplicateDeleteRequest(Scenario scenario) {
        SteppedClient client = scenario.client.client();
        AdminModel model = scenario.cluster.oracle().admin();
        await(scenario, client.createTopic(SIDE, 2, 3, 2, false));
        UUID first = model.idOf(SIDE);
        await(scenario, client.deleteTopic(SIDE, first));
        assertFalse(model.exists(SIDE));
        await(scenario, client.createTopic(SIDE, 1, 3, 2, false));
        UUID second = model.idOf(SIDE);
        await(scenario, client.deleteTopic(SIDE, first));
        Scenario.demand("C-03", model.exists(SIDE), "the later topic exists: topicId=" + second);
    }

    // C-02, L-08: the controller and the requester die right after the tombstone is written.
    void shouldFinishATopicDeletionAfterTheControllerDies(Scenario scenario) {
        SteppedClient client = scenario.cluster.addClient().client();
        AdminModel model = scenario.cluster.oracle().admin();
        await(scenario, client.createTopic(SIDE, 3, 3, 2, false));
        var unused = client.deleteTopic(SIDE);
        scenario.stepUntil("the tombstone", () -> !model.exists(SIDE));
        scenario.cluster.replaceClient(1);
        SimBroker controller = scenario.controller();
        scenario.kill(controller);
        scenario.commit(2);
        scenario.restart(controller);
    }

    // the controller's conductor stalls for a minute while its session stays alive. Then a leader dies.
    @Setup(brokers = 4, minIsr = 1)
    void shouldReplaceAStalledController(Scenario scenario) {
        SimBroker controller = scenario.controller();
        scenario.commit(3);
        scenario.process(controller).stallConductor(60 * SECOND_NS);
        scenario.await(
                "another controller", () -> scenario.controller() != controller && scenario.leader() != controller);
        SimBroker leader = scenario.leader();
        scenario.kill(leader);
        scenario.commit(3);
        assertEquals(1, scenario.process(controller).broker.counters().get("conductor.stalls"));
        scenario.restart(leader);
        scenario.awaitRegistered(controller);
    }

    // L-16: the third broker shares no partition with the leader. Its neighbour connection makes it the second witness.
    @Setup(replicationFactor = 2, minIsr = 1)
    void shouldFailOverQuicklyWhenTheOnlyFollowerIsTheController(Scenario scenario) {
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
            throw new SimViolation("L-16", "no broker leads half a second after a death: " + scenario.record());
        }
        scenario.commit(1);
    }

    // C-08: the controller merges its writes, and no broker reloads everything.
    void shouldBoundCoordinationRequestsWhenManyLeadersDie(Scenario scenario) {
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
        Scenario.demand("C-08", asked <= MANY / 2, "few requests: partitions=" + MANY + ", requests=" + asked);
        scenario.restart(dead);
    }

    private static int requestsOfOthers(Scenario scenario, SimBroker than) {
        return scenario.cluster.brokers().stream()
                .filter(broker -> broker != than)
                .mapToInt(broker -> scenario.process(broker).coordination.requests())
                .sum();
    }

    static void await(Scenario scenario, CompletableFuture<?> reply) {
        scenario.await("a reply", reply::isDone);
    }

    // F43, L-01: the service drops the watch event for the controller's death. A successor still takes over.
    void shouldElectAControllerAfterADroppedWatchEvent(Scenario scenario) {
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
    }
}
