package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.List;

/** What clients and brokers are told while replicas move. */
final class MoveScenarios {
    private static final int CONTROLLERS_KILLED = 4;

    /** Judges the record that each broker would tell now. */
    private static void judge(Scenario scenario) {
        for (SimBroker broker : scenario.cluster.brokers()) {
            for (ReplicaView replica : broker.replicas()) {
                PartitionId id = new PartitionId(replica.topicId(), replica.partition());
                scenario.life(broker)
                        .broker
                        .conductor()
                        .image()
                        .partition(id)
                        .ifPresent(told -> assertFits(told.state(), replica, broker));
            }
        }
    }

    private static void assertFits(PartitionState told, ReplicaView replica, SimBroker by) {
        assertTrue(
                told.isr().stream()
                        .allMatch(member -> told.assignment().contains(member.broker())
                                || told.adding().contains(member.broker())),
                () -> "the ISR holds who is no replica: broker=" + by.id + ", record=" + told);
        assertTrue(
                !replica.role().equals("LEADER") || told.leaderEpoch() >= replica.leaderEpoch(),
                () -> "a leader tells an older epoch than its own: broker=" + by.id + ", leaderEpoch="
                        + replica.leaderEpoch() + ", record=" + told);
    }

    // RP-27, KAFKA-9672, KAFKA-9212, R=3, minIsr=2: all three replicas move to other brokers, and the controller dies
    // after each of the first writes. After every step each broker tells an ISR of replicas only, no leader an epoch
    // below its own; records are committed and read all the way.
    void shouldTellOnlyWhatFitsWhileReplicasMove() {
        try (Scenario scenario = new Scenario(6, 3, 2)) {
            scenario.commit(5);
            List<Integer> target = new ArrayList<>(List.of(1, 2, 3, 4, 5, 6));
            target.removeAll(scenario.record().assignment());
            int version = scenario.record().partitionEpoch();
            scenario.cluster.checkEachStepBy(() -> judge(scenario));
            var unused = scenario.client.client().reassign(SimClient.TOPIC, 0, target);
            for (int killed = 0;
                    killed < CONTROLLERS_KILLED
                            && !scenario.record().assignment().equals(target);
                    killed++) {
                int next = version + 1;
                scenario.await(
                        "the next write of the move", () -> scenario.record().partitionEpoch() >= next);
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
            scenario.end();
        }
    }
}
