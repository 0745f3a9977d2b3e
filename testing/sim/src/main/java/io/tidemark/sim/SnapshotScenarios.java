package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;

/** Data directories that are restored from a snapshot (F05). The restored brokers always return first. */
final class SnapshotScenarios {
    /** Longer than any wait of the controller. */
    private static final long ABSENCE_NS = 15 * SECOND_NS;

    // A snapshot from before the first flush may lack the log's directory, which is noticed by other means too.
    @Setup(fsynced = true)
    void shouldNotElectRestoredFilesAfterAllBrokersWereKilled(Scenario scenario) {
        restore(scenario, List.of(scenario.leader()), SimBroker::restore, 0);
    }

    @Setup(fsynced = true)
    void shouldCompareFsyncedLogsBeforeElectingARevertedDisk(Scenario scenario) {
        restore(scenario, List.of(scenario.replica(0), scenario.replica(1)), SimBroker::revertDisk, 0);
    }

    // The only complete replica is in neither the ISR nor the ELR.
    @Setup(fsynced = true)
    void shouldWaitForAFormerMemberWhenAllMembersAreRestored(Scenario scenario) {
        restore(scenario, List.of(scenario.replica(1), scenario.replica(0)), SimBroker::restore, 4 * SECOND_NS);
    }

    // Only the missed checkpoints show that the disks were reverted.
    void shouldWaitForAFormerMemberWhenAllMembersAreReverted(Scenario scenario) {
        restore(scenario, List.of(scenario.replica(1), scenario.replica(0)), SimBroker::revertDisk, 4 * SECOND_NS);
    }

    /** Kills the other brokers and then the given ones, with a pause after each, and restores the given ones. */
    static void restore(Scenario scenario, List<SimBroker> restored, BiConsumer<SimBroker, Path> how, long pauseNs) {
        scenario.commit(5);
        List<Path> snapshots = restored.stream().map(SimBroker::backUp).toList();
        scenario.commit(9);
        scenario.runFor(SECOND_NS);
        long committed = scenario.model().committedEnd();
        List<SimBroker> others = scenario.cluster.brokers().stream()
                .filter(broker -> !restored.contains(broker))
                .toList();
        for (List<SimBroker> group : List.of(others, restored)) {
            for (SimBroker broker : group) {
                scenario.kill(broker);
                scenario.runFor(pauseNs);
            }
        }
        for (int i = 0; i < restored.size(); i++) {
            scenario.cluster.oracle().onDirectoryReplaced(restored.get(i));
            how.accept(restored.get(i), snapshots.get(i));
            scenario.restart(restored.get(i));
        }
        scenario.runFor(ABSENCE_NS);
        others.forEach(scenario::start);
        scenario.commit(1);
        Scenario.demand("I-03", scenario.model().committedEnd() == committed + 1, "every record survives");
    }
}
