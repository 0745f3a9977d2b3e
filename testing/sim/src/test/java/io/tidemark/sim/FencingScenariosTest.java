package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.TestSeed;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link FencingScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class FencingScenariosTest {
    private static final int RUNS =
            Integer.getInteger("tidemark.sim.runs", Boolean.getBoolean("tidemark.long") ? 40 : 2);

    // One coordinator creates both producer ids. The restore brings back the record of the first.
    @Test
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1)
    void shouldContinueAfterAnIdHasExpiredAndItsReplacementIsLost(Scenario scenario) {
        FencingScenarios.Script script = new FencingScenarios.Script(scenario);
        SimBroker broker = scenario.cluster.broker(1);
        scenario.cluster.expiresIds = true;
        // The broker reads that setting at its start.
        scenario.kill(broker);
        scenario.restart(broker);
        scenario.runFor(5 * SECOND_NS);
        List<SimProducer> producers = script.eachKind();
        producers.forEach(script::abortAndCommitNext);
        broker.writeBack();
        Path copy = broker.backUp();
        scenario.runFor(5 * SECOND_NS);
        for (SimProducer producer : producers) {
            assertTrue(script.commits(producer, 3), producer.name);
        }

        script.restore(broker, copy);

        for (SimProducer producer : producers) {
            assertTrue(script.commits(producer, 3), producer.name);
            assertFalse(producer.fencing.hasFailed());
        }
        script.finish();
    }

    // Few seeds lose records of a coordinator, and hardly any do so twice. These runs do little else.
    @Test
    @Tag("long")
    void shouldKeepProducersThroughRepeatedPowerFailures() {
        long first = TestSeed.get();
        for (long seed = first; seed < first + RUNS; seed++) {
            int brokers = seed % 2 == 0 ? 1 : 3;
            try (Scenario scenario = new Scenario(brokers, brokers, brokers / 2 + 1)) {
                losePowerRepeatedly(scenario, new SplittableRandom(seed));
                scenario.end();
            } catch (SimViolation violation) {
                throw new AssertionError("replay with -Dtidemark.seed=" + seed, violation);
            }
        }
    }

    private static void losePowerRepeatedly(Scenario scenario, SplittableRandom random) {
        SimCluster cluster = scenario.cluster;
        FencingScenarios.Script script = new FencingScenarios.Script(scenario);
        cluster.expiresIds = random.nextInt(3) == 0;
        cluster.evictsIds = random.nextBoolean();
        TransactionWriters writers = new TransactionWriters(script.workload, random);
        for (int step = 0; step < 120; step++) {
            scenario.runFor(random.nextLong(SECOND_NS / 2));
            writers.disturb();
            SimBroker one = cluster.broker(1 + random.nextInt(cluster.brokers().size()));
            int fault = random.nextInt(40);
            if (fault < 2) {
                cluster.brokers().forEach(scenario::powerOff);
                cluster.brokers().forEach(scenario::start);
                scenario.runFor(5 * SECOND_NS);
            } else if (fault == 2) {
                scenario.kill(one);
                scenario.restart(one);
            } else if (fault < 6) {
                scenario.resetClient(one);
            } else if (fault < 10) {
                one.writeBack();
            }
        }
        writers.finish();
        script.finish();
    }
}
