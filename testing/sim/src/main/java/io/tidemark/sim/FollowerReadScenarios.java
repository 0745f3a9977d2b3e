package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ReadFrom;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metrics.Metric;
import io.tidemark.metrics.internal.SnapshotBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A consumer that reads from the follower in its rack (R23). */
final class FollowerReadScenarios {
    static final List<TopicPartition> PARTITION = List.of(new TopicPartition(SimClient.TOPIC, 0));

    /** Returns a consumer that has read five records from the follower. */
    static SimClient readAt(Scenario scenario, SimBroker follower) {
        scenario.kill(follower);
        scenario.awaitInSync(follower, false);
        follower.rack = "near";
        scenario.restart(follower);
        scenario.awaitInSync(follower, true);
        scenario.runFor(SECOND_NS);
        scenario.cluster.clientRack = follower.rack;
        SimClient reader = scenario.cluster.addClient();
        scenario.await("the reader knows the topic", reader::knowsTopic);
        reader.open();
        commitAndRead(scenario, reader, 5, SECOND_NS);
        assertEquals(5, recordsOut(scenario, follower));
        return reader;
    }

    static void commitAndRead(Scenario scenario, SimClient reader, int count, long withinNs) {
        scenario.commit(count);
        long end = scenario.model().committedEnd();
        Scenario.demand(
                "L-02", scenario.cluster.await(withinNs, () -> reader.positionOf(0) == end), "the reader is at " + end);
    }

    static long recordsOut(Scenario scenario, SimBroker broker) {
        SnapshotBuilder snapshot = new SnapshotBuilder();
        scenario.process(broker)
                .broker
                .lanes()
                .forEach(lane -> lane.addMetrics(snapshot, ClusterImage.empty(""), Map.of()));
        return snapshot.build().stream()
                .filter(metric -> metric.name().equals("records.out"))
                .mapToLong(Metric::value)
                .sum();
    }

    void shouldHideUncommittedRecordsOnAFollower(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        SimClient reader = readAt(scenario, follower);
        scenario.cut(leader, scenario.replica(0, leader, follower));
        scenario.appendAtLeader();
        scenario.awaitLogEnd(follower, 6);
        scenario.runFor(SECOND_NS);
        assertEquals(5, reader.positionOf(0));
    }

    // I-17: the consumer has read records that an unclean election loses. It next reads from a follower that has
    // truncated them and has other records at its position.
    @Setup(minIsr = 1)
    void shouldReportALossToAConsumerOfAFollower(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        SimClient reader = readAt(scenario, b);
        scenario.kill(c);
        commitAndRead(scenario, reader, 3, SECOND_NS);
        reader.consumer().pause(PARTITION);
        scenario.runFor(SECOND_NS);
        scenario.kill(a);
        scenario.kill(b);
        scenario.restart(c);
        scenario.await(
                "C is alone",
                () -> scenario.cluster.oracle().registered().keySet().equals(Set.of(c.id)));
        var unused = scenario.client.client().electUnclean(SimClient.TOPIC);
        scenario.awaitLeader(c);
        scenario.commit(6);
        scenario.restart(b);
        scenario.awaitInSync(b, true);
        reader.client().follow(SimClient.TOPIC);
        // Another consumer reconnects the client to B. Otherwise the reader would first ask the leader.
        Consumer other = reader.client()
                .consumer(ConsumerConfig.builder()
                        .readFrom(ReadFrom.NEAREST)
                        .clientRack(b.rack)
                        .build());
        other.assign(SimClient.TOPIC);
        other.poll(Duration.ZERO);
        scenario.runFor(5 * SECOND_NS);
        reader.consumer().resume(PARTITION);
        scenario.await("all is read", () -> reader.positionOf(0) == 11);
        scenario.start(a);
    }
}
