package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertNull;
import static io.tidemark.sim.RestoreScenarios.recover;
import static io.tidemark.sim.RestoreScenarios.rollBack;
import static io.tidemark.sim.RestoreScenarios.rollBackAfter;
import static io.tidemark.sim.Scenario.SECOND_NS;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link RestoreScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class RestoreScenariosTest {
    @Test
    void shouldRejectAStoreThatLacksATopic() {
        rollBackAfter(scenario ->
                scenario.await("created", scenario.client.client().createTopic("later", 1, 3, 2, false)::isDone));
    }

    @Test
    void shouldStopWhenTheStoreIsRolledBackUnderALiveSession() {
        try (Scenario scenario = new Scenario(1, 1, 1)) {
            StoreBackup backup = StoreBackup.of(scenario.cluster);
            scenario.alter("retention.ms", "-1");
            scenario.commit(5);
            scenario.runFor(SECOND_NS);
            StoreBackup current = rollBack(scenario, backup);

            scenario.runFor(31 * SECOND_NS);

            Scenario.demand("C-09", scenario.leader().hasFailed(), "the broker stops");
            recover(scenario, current);
        }
    }

    @Test
    @Tag("slow")
    void shouldRejectAnOlderStoreAmongOtherFaults() {
        for (long seed = 1; seed <= 2; seed++) {
            assertNull(
                    SimRun.of(seed, "ROLL_BACK_STORE KILL_LEADER LOSE_REPLY MOVE", false)
                            .run()
                            .violation(),
                    "seed=" + seed);
        }
    }
}
