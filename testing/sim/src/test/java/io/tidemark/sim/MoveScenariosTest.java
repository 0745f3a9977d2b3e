package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.LaneView.ReplicaView;
import io.tidemark.wire.DrainAction;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The metadata that brokers report during a reassignment. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class MoveScenariosTest {
    private static final int CONTROLLERS_KILLED = 4;

    private static void check(Scenario scenario) {
        for (SimBroker broker : scenario.cluster.brokers()) {
            for (ReplicaView replica : broker.replicas()) {
                PartitionId id = new PartitionId(replica.topicId(), replica.partition());
                scenario.process(broker)
                        .broker
                        .conductor()
                        .image()
                        .partition(id)
                        .ifPresent(reported -> assertFits(reported.state(), replica, broker));
            }
        }
    }

    private static void assertFits(PartitionState reported, ReplicaView replica, SimBroker by) {
        assertTrue(
                reported.isr().stream()
                        .allMatch(member -> reported.assignment().contains(member.broker())
                                || reported.adding().contains(member.broker())),
                () -> "the ISR contains a broker that is not a replica: broker=" + by.id + ", record=" + reported);
        assertTrue(
                !replica.role().equals("LEADER") || reported.leaderEpoch() >= replica.leaderEpoch(),
                () -> "a leader reports an older epoch than its own: broker=" + by.id + ", leaderEpoch="
                        + replica.leaderEpoch() + ", record=" + reported);
    }

    // RP-27, KAFKA-9672, KAFKA-9212: all three replicas move, and the controller dies after each of the first writes.
    // Every reported ISR contains only replicas, no leader reports a stale epoch, and commits continue.
    @Test
    @Setup(brokers = 6)
    void shouldReportConsistentMetadataDuringAReassignment(Scenario scenario) {
        scenario.commit(5);
        List<Integer> target = new ArrayList<>(List.of(1, 2, 3, 4, 5, 6));
        target.removeAll(scenario.record().assignment());
        int version = scenario.record().partitionEpoch();
        scenario.cluster.checkEachStepBy(() -> check(scenario));
        var unused = scenario.client.client().reassign(SimClient.TOPIC, 0, target);
        for (int killed = 0;
                killed < CONTROLLERS_KILLED && !scenario.record().assignment().equals(target);
                killed++) {
            int next = version + 1;
            scenario.await("the next write of the move", () -> scenario.record().partitionEpoch() >= next);
            version = scenario.record().partitionEpoch();
            SimBroker controller = scenario.controller();
            scenario.kill(controller);
            scenario.commit(2);
            scenario.restart(controller);
        }
        scenario.await(
                "the end of the move", () -> scenario.record().assignment().equals(target));
        scenario.commit(5);
        assertEquals(target, scenario.record().assignment());
    }

    // The throttle delays only the new replica, also under a new controller and a new leader.
    @Test
    @Setup(brokers = 4)
    void shouldThrottleAReassignmentAcrossFailovers(Scenario scenario) {
        for (int batch = 0; batch < 30; batch++) {
            scenario.commit(1);
        }
        List<Integer> target = List.of(1, 2, 3, 4);
        scenario.await("the throttle", scenario.client.client().setReplicationThrottle(1)::isDone);
        scenario.runFor(Scenario.SECOND_NS);
        scenario.await("the start of the move", scenario.client.client().reassign(SimClient.TOPIC, 0, target)::isDone);
        for (SimBroker broker : List.of(scenario.controller(), scenario.leader())) {
            scenario.kill(broker);
            scenario.restart(broker);
            scenario.runFor(3 * Scenario.SECOND_NS);
        }
        scenario.commit(5);
        assertEquals(3, scenario.record().assignment().size());
        var unused = scenario.client.client().setReplicationThrottle(10_000);
        scenario.await(
                "the end of the move", () -> scenario.record().assignment().equals(target));
    }

    // The leader is drained, and each step is interrupted by a failover. The broker never gets a new replica.
    @Test
    @Setup(brokers = 4)
    void shouldKeepReplicasOffADrainedBrokerAcrossFailovers(Scenario scenario) {
        SteppedClient client = scenario.client.client();
        scenario.commit(5);
        SimBroker drained = scenario.leader();
        assertTrue(succeedsDespiteAFailover(scenario, client.drain(drained.id, DrainAction.START)), () -> "the start");
        assertEquals(false, succeeds(scenario, client.drain(drained.id, DrainAction.RETIRE)));
        assertPlacedElsewhere(scenario, "during", drained);
        List<Integer> others = new ArrayList<>(List.of(1, 2, 3, 4));
        others.remove((Integer) drained.id);
        assertTrue(succeeds(scenario, client.reassign(SimClient.TOPIC, 0, others)), () -> "the move");
        scenario.await(
                "the end of the move", () -> scenario.record().assignment().equals(others));
        assertTrue(
                succeedsDespiteAFailover(scenario, client.drain(drained.id, DrainAction.RETIRE)),
                () -> "the retirement");
        scenario.kill(drained);
        scenario.restart(drained);
        assertPlacedElsewhere(scenario, "after", drained);
        assertEquals(false, succeeds(scenario, client.reassign(SimClient.TOPIC, 0, List.of(1, 2, 3, 4))));
        assertTrue(
                succeedsDespiteAFailover(scenario, client.drain(drained.id, DrainAction.CANCEL)), () -> "the cancel");
        assertTrue(succeeds(scenario, client.createTopic("again", 1, 4, 2, false)), () -> "a topic on all brokers");
        scenario.commit(5);
    }

    private static void assertPlacedElsewhere(Scenario scenario, String topic, SimBroker drained) {
        assertTrue(succeeds(scenario, scenario.client.client().createTopic(topic, 4, 3, 2, false)), () -> topic);
        for (int partition = 0; partition < 4; partition++) {
            assertEquals(
                    false,
                    scenario.cluster
                            .oracle()
                            .admin()
                            .stateOf(topic, partition)
                            .assignment()
                            .contains(drained.id));
        }
    }

    private static boolean succeedsDespiteAFailover(Scenario scenario, CompletableFuture<?> reply) {
        SimBroker controller = scenario.controller();
        scenario.runFor(Scenario.SECOND_NS / 500);
        scenario.kill(controller);
        scenario.restart(controller);
        return succeeds(scenario, reply);
    }

    private static boolean succeeds(Scenario scenario, CompletableFuture<?> reply) {
        scenario.await("the reply", reply::isDone);
        return !reply.isCompletedExceptionally();
    }
}
