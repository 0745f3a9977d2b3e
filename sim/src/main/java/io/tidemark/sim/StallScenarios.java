package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

/** A thread of a broker ends, waits or throws while the others go on: the broker may not look alive then. */
final class StallScenarios {
    // R-02, F18, R=3, minIsr=2: the disk of the leader does not answer a force for a minute. Its lane goes on.
    void shouldHandOverWhatALeaderCannotForce() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.life(a).stallForces(60 * Scenario.SECOND_NS);
            scenario.commit(1);
            assertTrue(scenario.leader() != a, "it was acknowledged without a force");
            assertEquals(1, scenario.life(a).broker.counters().get("lane.stalls"));
            scenario.awaitInSync(a, true);
            scenario.end();
        }
    }

    // R-02, R=3, minIsr=2: one of two lanes ends, and nobody is told. The port, which is the other's, answers on.
    void shouldHandOverWhatALaneLedThatHasEnded() {
        try (Scenario scenario = Scenario.spread(3, 4, 3, 2)) {
            SimBroker a = scenario.cluster.broker(1);
            commitEverywhere(scenario);
            scenario.life(a).endLane(1);
            scenario.await("others lead everything", () -> leads(scenario, a) == 0);
            commitEverywhere(scenario);
            scenario.kill(a);
            scenario.restart(a);
            scenario.end();
        }
    }

    // R-02, R=3, minIsr=2: a broker is registered at this moment, and its conductor stands still before it knows that.
    void shouldNotStayRegisteredWhenTheConductorStopsAsItRegisters() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.kill(a);
            scenario.await("the end of its registration", () -> !isRegistered(scenario, a));
            scenario.start(a);
            scenario.stepUntil("its next registration", () -> isRegistered(scenario, a));
            scenario.life(a).stallConductor(600 * Scenario.SECOND_NS);
            scenario.await("the end of that one", () -> !isRegistered(scenario, a));
            scenario.life(a).resume();
            scenario.awaitInSync(a, true);
            scenario.end();
        }
    }

    private static boolean isRegistered(Scenario scenario, SimBroker broker) {
        return scenario.cluster.oracle().registered().containsKey(broker.id);
    }

    // PL-02, R=3, minIsr=2, four partitions: a stage throws once in one of two lanes. Others lead all that the broker
    // led, on its other lane too, and every partition commits. The broker stays away until it is started again.
    void shouldCommitOnAllPartitionsAfterAStageThrew() {
        try (Scenario scenario = Scenario.spread(3, 4, 3, 2)) {
            SimBroker a = scenario.cluster.broker(1);
            SimBroker.BrokerProcess life = scenario.life(a);
            assertEquals(2, life.broker.lanes().size());
            commitEverywhere(scenario);
            life.failLane(1);
            scenario.await("others lead everything", () -> leads(scenario, a) == 0);
            commitEverywhere(scenario);
            assertEquals(1, life.broker.counters().get("broker.failed"));
            assertTrue(a.hasGivenUp() && !isRegistered(scenario, a));
            scenario.kill(a);
            scenario.restart(a);
            scenario.end();
        }
    }

    private static long leads(Scenario scenario, SimBroker broker) {
        return scenario.cluster.oracle().models().values().stream()
                .filter(model -> model.record != null && model.record.leader().broker() == broker.id)
                .count();
    }

    private static void commitEverywhere(Scenario scenario) {
        for (int partition = 0; partition < 4; partition++) {
            History.Sent sent = scenario.client.sendTo(partition);
            scenario.await("acknowledged: " + sent, () -> sent.outcome == History.Outcome.OK);
        }
    }
}
