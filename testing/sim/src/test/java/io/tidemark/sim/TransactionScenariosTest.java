package io.tidemark.sim;

import static io.tidemark.sim.TransactionWorkload.TABLE;
import static io.tidemark.sim.TransactionWorkload.output;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link TransactionScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class TransactionScenariosTest {
    // Power fails at ever later steps of the commit, and last at its acknowledgement.
    @Test
    @Setup(fsynced = true)
    void shouldStayAtomicWhenAllBrokersLosePower(Scenario scenario) {
        TransactionScenarios.Script script = new TransactionScenarios.Script(scenario);
        boolean wasAcknowledged = false;
        for (int steps = 0; !wasAcknowledged; steps += 10) {
            script.begin(output(0), output(1), TABLE);
            var commit = script.writer.commit();
            int[] left = {steps};
            scenario.stepUntil("the step", () -> left[0]-- == 0 || commit.isDone());
            wasAcknowledged = commit.isDone();
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.cluster.brokers().forEach(scenario::start);
            script.await(commit);
            scenario.runFor(5 * Scenario.SECOND_NS);
        }
        script.finish();
    }

    @Test
    @Setup(brokers = 4, replicationFactor = 2, minIsr = 1)
    void shouldCommitAfterAPartitionHasMovedToOtherBrokers(Scenario scenario) {
        TransactionScenarios.Script script = new TransactionScenarios.Script(scenario);
        script.begin(output(0), TABLE);
        script.fill();
        List<Integer> others = new ArrayList<>(List.of(1, 2, 3, 4));
        others.removeAll(
                scenario.cluster.oracle().admin().stateOf(TABLE.topic(), 0).assignment());

        script.await(scenario.client.client().reassign(TABLE.topic(), 0, others));
        scenario.await("the new leader", () -> others.contains(script.workload.leaderOf(TABLE).id));
        scenario.runFor(5 * Scenario.SECOND_NS);

        script.await(script.writer.commit());
        script.finish();
    }
}
