package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.MachineScenarios.snapshot;
import static io.tidemark.sim.MachineScenarios.start;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.MachineRules.Increment;
import io.tidemark.sim.MachineSnapshots.Defect;
import io.tidemark.statemachine.core.Records;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link MachineScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class MachineScenariosTest {
    @Test
    void shouldCompleteACommandWhoseRecordWasTrimmedDuringAPause(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        MachineHost lagging = counter.host(1);
        Increment increment = counter.rules.start(Records.NO_TERM);
        scenario.cluster.brokers().forEach(scenario::cutClient);
        lagging.submit(increment, null);
        lagging.wakeAll();
        scenario.runFor(SECOND_NS / 10);
        lagging.pause(60 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::healClient);
        snapshot(scenario, counter, Defect.NONE);
        snapshot(scenario, counter, Defect.NONE);
        lagging.read();
        counter.finish();
        assertTrue(scenario.hasReached("lagging host restored a snapshot"));
        assertTrue(increment.hasReturned());
    }

    @Test
    void shouldRestoreThePreviousSnapshotIfTheNewestIsCorrupt(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        snapshot(scenario, counter, Defect.NONE);
        snapshot(scenario, counter, Defect.NONE);
        snapshot(scenario, counter, Defect.FLIPPED_BIT);
        counter.finish();
        assertTrue(scenario.hasReached("state machine topics trimmed"));
        assertTrue(scenario.hasReached("corrupt snapshot skipped"));
    }
}
