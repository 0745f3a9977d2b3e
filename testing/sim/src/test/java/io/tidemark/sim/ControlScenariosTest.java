package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link ControlScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class ControlScenariosTest {
    // L-16: whichever of five brokers dies, sends succeed before its session could have expired.
    @Test
    void shouldFailOverFromAnyBrokerBeforeItsSessionExpires() {
        for (int victim = 1; victim <= 5; victim++) {
            try (Scenario scenario = new Scenario(5, 3, 2)) {
                scenario.commit(5);
                SimBroker dead = scenario.cluster.broker(victim);
                long killedNs = scenario.cluster.world().scheduler().nowNs();
                scenario.kill(dead);
                scenario.commit(3);
                long gapNs = scenario.cluster.world().scheduler().nowNs() - killedNs;
                long sessionNs =
                        scenario.cluster.world().parameters().sessionTtl().toNanos();
                assertTrue(gapNs < sessionNs, "victim=" + victim + ", gapNs=" + gapNs + ", sessionNs=" + sessionNs);
                scenario.restart(dead);
                scenario.end();
            }
        }
    }

    // The remaining follower's fetches reveal the election, long before the controller's silence would.
    @Test
    @Setup(brokers = 4)
    void shouldLeadWhenElectedByAControllerThatCannotReachIt(Scenario scenario) {
        SimBroker controller = scenario.awaitFreeController();
        SimBroker leader = scenario.leader();
        SimBroker next = scenario.replica(0, leader);
        scenario.commit(1);
        scenario.cut(controller, next);
        scenario.kill(leader);
        scenario.await("the election is stored", () -> scenario.leader() == next);

        scenario.runFor(4 * SECOND_NS);
        assertEquals("LEADER", scenario.log(next).role);
        scenario.commit(1);
        scenario.heal(controller, next);
    }
}
