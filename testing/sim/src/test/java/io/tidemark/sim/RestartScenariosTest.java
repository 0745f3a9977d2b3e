package io.tidemark.sim;

import static io.tidemark.sim.HandoverScenarios.acknowledged;
import static io.tidemark.sim.HandoverScenarios.stop;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** R14b: clean stops and starts of all replicas. A is the last leader, and B has stopped before it. */
@Tag("slow")
final class RestartScenariosTest {
    private static final long MILLISECOND_NS = 1_000_000;
    private static final int ROUNDS = Boolean.getBoolean("tidemark.long") ? 16 : 1;

    @ParameterizedTest
    @CsvSource({"2, 1", "2, 2", "3, 1", "3, 2", "3, 3"})
    void shouldLoseNothingInAnyOrderUnderLoad(int replicationFactor, int minIsr) {
        try (Scenario scenario = new Scenario(3, replicationFactor, minIsr)) {
            scenario.commit(1);
            Restarts restarts = new Restarts(scenario, new Random(10L * replicationFactor + minIsr), new ArrayList<>());
            for (int round = 0; round < ROUNDS; round++) {
                restarts.stopAll();
                restarts.start(1 + round % 2);
                restarts.stopAll();
                restarts.start(3);
                scenario.awaitIsrSize(replicationFactor);
                restarts.check();
            }
            scenario.end();
        }
    }

    @Test
    @ExtendWith(ScenarioExtension.class)
    @Setup(replicationFactor = 2)
    void shouldNotWaitForALeaderThatCrashedAfterItReturned(Scenario scenario) {
        SimBroker b = stopFollower(scenario);
        SimBroker a = scenario.leader();
        acknowledged(scenario);
        stop(scenario, a);
        scenario.restart(a);
        acknowledged(scenario);
        scenario.runFor(500 * MILLISECOND_NS);

        scenario.kill(a);
        scenario.restart(b);

        scenario.awaitLeader(b);
        scenario.restart(a);
    }

    @Test
    @ExtendWith(ScenarioExtension.class)
    @Setup(replicationFactor = 2)
    void shouldNotWaitForUncommittedRecordsOfAcksAll(Scenario scenario) {
        acknowledged(scenario);
        scenario.commit(1);
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.cut(a, b);
        scenario.send(1);
        scenario.awaitLogEnd(a, 3);
        stop(scenario, b);
        stop(scenario, a);
        scenario.heal(a, b);

        scenario.restart(b);

        scenario.awaitLeader(b);
        scenario.restart(a);
    }

    @Test
    @ExtendWith(ScenarioExtension.class)
    @Setup(replicationFactor = 2)
    void shouldStopWaitingWhenTheLeaderReturnsWithoutItsDisk(Scenario scenario) {
        SimBroker b = stopFollower(scenario);
        SimBroker a = scenario.leader();
        acknowledged(scenario);
        stop(scenario, a);
        scenario.restart(b);

        scenario.replaceDisk(a);

        scenario.awaitLeader(b);
        assertEquals(-1, scenario.record().lossEpoch());
    }

    @Test
    @ExtendWith(ScenarioExtension.class)
    @Setup(replicationFactor = 2)
    void shouldStopWaitingIfTheTopicAllowsUncleanElections(Scenario scenario) {
        scenario.alter("unclean.leader.election.enable", "true");
        SimBroker b = stopFollower(scenario);
        SimBroker a = scenario.leader();
        acknowledged(scenario);
        stop(scenario, a);

        scenario.restart(b);

        scenario.awaitLeader(b);
        assertEquals(-1, scenario.record().lossEpoch());
        scenario.restart(a);
    }

    private static SimBroker stopFollower(Scenario scenario) {
        scenario.commit(1);
        SimBroker follower = scenario.replica(0, scenario.leader());
        stop(scenario, follower);
        return follower;
    }

    /** The pauses between two brokers range from none to more than a stop or an election takes. */
    private record Restarts(Scenario scenario, Random random, List<History.Sent> sent) {
        void stopAll() {
            for (SimBroker broker : shuffled()) {
                if (broker.isRunning()) {
                    broker.beginClose(() -> scenario.cluster.oracle().onDied(broker));
                    sendForAWhile();
                }
            }
            shuffled().forEach(broker -> scenario.await("the stop of " + broker.id, () -> !broker.isRunning()));
        }

        void start(int count) {
            for (SimBroker broker : shuffled().subList(0, count)) {
                scenario.restart(broker);
                sendForAWhile();
            }
        }

        void check() {
            sent.add(acknowledged(scenario));
            scenario.commit(1);
            for (History.Sent each : sent) {
                assertTrue(
                        each.outcome != History.Outcome.OK || scenario.model().idAt(each.offset) == each.id,
                        () -> "lost: " + each + ", " + scenario.record());
            }
            sent.clear();
        }

        private void sendForAWhile() {
            for (int step = 0, steps = random.nextInt(12); step < steps; step++) {
                sent.add(scenario.client.send(false));
                scenario.runFor(MILLISECOND_NS << step);
            }
        }

        private List<SimBroker> shuffled() {
            List<SimBroker> brokers = new ArrayList<>(scenario.cluster.brokers());
            Collections.shuffle(brokers, random);
            return brokers;
        }
    }
}
