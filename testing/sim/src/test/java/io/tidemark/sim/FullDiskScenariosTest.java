package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Disks fill up under live brokers (R8, R12a). */
@ExtendWith(ScenarioExtension.class)
final class FullDiskScenariosTest {
    @Test
    void shouldMoveLeadershipOffAFullDiskAndRejoinWhenSpaceReturns(Scenario scenario) {
        SimBroker full = scenario.leader();
        fillAndSend(scenario, List.of(full));
        assertTrue(scenario.leader() != full);
        checkOutOfSyncUntilFreed(scenario, full);
    }

    @Test
    void shouldRemoveAFollowerWithAFullDiskWithinASecond(Scenario scenario) {
        SimBroker full = scenario.replica(0, scenario.leader());
        fillAndSend(scenario, List.of(full));
        checkOutOfSyncUntilFreed(scenario, full);
    }

    @Test
    @Tag("slow")
    void shouldStopMovingLeadershipWhenAllDisksAreFull() {
        for (int minIsr = 1; minIsr <= 3; minIsr++) {
            try (Scenario scenario = new Scenario(3, 3, minIsr)) {
                fillAndSend(scenario, scenario.cluster.brokers());
                scenario.runFor(10 * Scenario.SECOND_NS);
                assertEquals(3 - minIsr, scenario.record().partitionEpoch());
                assertEquals(minIsr, scenario.record().isr().size());
                scenario.cluster.brokers().forEach(FullDiskScenariosTest::free);
                scenario.awaitIsrSize(3);
                scenario.end();
            }
        }
    }

    /** The logs are empty, so the first record needs an allocation. */
    private static void fillAndSend(Scenario scenario, List<SimBroker> brokers) {
        for (SimBroker broker : brokers) {
            broker.disk().fillDisk();
            broker.hasRunOutOfSpace = true;
            scenario.cluster.oracle().onDiskFault(broker);
        }
        scenario.send(1);
        scenario.runFor(Scenario.SECOND_NS);
    }

    private static void checkOutOfSyncUntilFreed(Scenario scenario, SimBroker full) {
        assertTrue(!scenario.isInSync(full));
        scenario.commit(5);
        scenario.runFor(10 * Scenario.SECOND_NS);
        assertEquals(1, scenario.record().partitionEpoch());
        free(full);
        scenario.awaitInSync(full, true);
        scenario.commit(3);
    }

    private static void free(SimBroker broker) {
        broker.disk().heal();
    }
}
