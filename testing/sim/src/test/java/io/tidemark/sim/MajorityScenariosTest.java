package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.MajorityScenarios.allowMajority;
import static io.tidemark.sim.MajorityScenarios.powerOffAll;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link MajorityScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class MajorityScenariosTest {
    // RP-28: each broker is missing once, so later rounds start from an ISR of two.
    @Test
    @Setup(fsynced = true)
    @Tag("slow")
    void shouldServeEveryRecordWithAnyMajority(Scenario scenario) {
        allowMajority(scenario);
        for (SimBroker missing : scenario.cluster.brokers()) {
            scenario.commit(7);
            long committed = scenario.model().committedEnd();
            scenario.send(3);
            powerOffAll(scenario);
            scenario.cluster.brokers().stream().filter(each -> each != missing).forEach(scenario::start);
            scenario.awaitUnregistered(missing);
            scenario.commit(1);
            Scenario.demand("I-03", scenario.model().committedEnd() > committed, "every record survives");
        }
        assertTrue(scenario.hasReached(RecordRules.MAJORITY_ELECTION));
    }
}
