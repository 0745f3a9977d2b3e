package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import java.util.function.Consumer;

/** F49, C-09: the coordination store is rolled back to an earlier revision. */
final class RestoreScenarios {
    void shouldRejectAStoreWithAnOlderIsr() {
        rollBackAfter(scenario -> {
            SimBroker stale = scenario.replica(0, scenario.leader(), scenario.controller());
            scenario.kill(stale);
            scenario.awaitInSync(stale, false);
        });
    }

    void shouldRejectAStoreWithAnOlderRetention() {
        rollBackAfter(scenario -> scenario.alter("retention.ms", "-1"));
    }

    /** Every broker that saw the change is killed, and must reject a backup from before it. */
    static void rollBackAfter(Consumer<Scenario> change) {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(5);
            StoreBackup backup = StoreBackup.of(scenario.cluster);
            change.accept(scenario);
            scenario.commit(5);
            scenario.runFor(SECOND_NS);
            var running = scenario.cluster.brokers().stream()
                    .filter(SimBroker::isRunning)
                    .toList();
            running.forEach(scenario::kill);
            scenario.await(
                    "sessions end", () -> scenario.cluster.oracle().registered().isEmpty());
            StoreBackup current = rollBack(scenario, backup);

            running.forEach(scenario::start);
            scenario.stepUntil("all stop", () -> {
                Scenario.demand("C-09", scenario.cluster.oracle().registered().isEmpty(), "no broker registers");
                return running.stream().allMatch(SimBroker::hasFailed);
            });

            recover(scenario, current);
        }
    }

    static StoreBackup rollBack(Scenario scenario, StoreBackup backup) {
        StoreBackup current = StoreBackup.of(scenario.cluster);
        scenario.cluster.oracle().failures().isStoreRolledBack = true;
        backup.restore(scenario.cluster);
        return current;
    }

    static void recover(Scenario scenario, StoreBackup current) {
        scenario.cluster.brokers().stream().filter(SimBroker::isRunning).forEach(scenario::kill);
        current.restore(scenario.cluster);
        scenario.cluster.oracle().failures().isStoreRolledBack = false;
        scenario.end();
    }
}
