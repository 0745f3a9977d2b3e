package io.tidemark.sim;

import static io.tidemark.sim.BarrierScenarios.await;
import static io.tidemark.sim.Checks.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link BarrierScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class BarrierScenariosTest {
    @Test
    @Setup(fsynced = true)
    void shouldRepeatABarrierAtTheNewLeader(Scenario scenario) {
        BarrierReader reader = new BarrierReader(scenario.cluster, scenario.client);
        scenario.commit(3);
        scenario.kill(scenario.leader());
        assertEquals(3L, await(scenario, reader.read(0)));
    }

    // Nothing is written, so only the barrier shows that the followers are unreachable.
    @Test
    void shouldResumeBarriersAfterAnIsolatedLeaderIsReplaced(Scenario scenario) {
        BarrierReader reader = new BarrierReader(scenario.cluster, scenario.client);
        scenario.leadBesideTheController();
        scenario.commit(3);
        SimBroker old = scenario.leader();
        scenario.isolate(old);
        assertEquals(-1L, await(scenario, reader.read(0)));
        scenario.awaitOtherLeader(old);
        scenario.awaitIsrSize(2);
        assertEquals(3L, await(scenario, reader.read(0)));
    }
}
