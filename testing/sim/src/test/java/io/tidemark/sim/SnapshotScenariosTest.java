package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.SnapshotScenarios.restore;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link SnapshotScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class SnapshotScenariosTest {
    @Test
    @Setup(replicationFactor = 2, minIsr = 1)
    void shouldWaitForTheOtherReplicaWhenTheOnlyMemberIsRestored(Scenario scenario) {
        restore(scenario, List.of(scenario.leader()), SimBroker::restore, 4 * SECOND_NS);
    }

    // The availability that a crash must keep: the first broker to return leads.
    @Test
    @Setup(fsynced = true)
    void shouldElectAKilledBrokerWithoutTheOthers(Scenario scenario) {
        scenario.commit(5);
        SimBroker first = scenario.replica(2);
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.restart(first);
        scenario.awaitLeader(first);
    }
}
