package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.image.ClusterImage;
import io.tidemark.log.TopicPartition;
import io.tidemark.metrics.Metric;
import io.tidemark.metrics.internal.SnapshotBuilder;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A consumer that reads from the follower in its rack (R23). */
final class FollowerReadScenarios {
    private static final long MILLISECOND_NS = 1_000_000L;
    private static final List<TopicPartition> PARTITION = List.of(new TopicPartition(SimClient.TOPIC, 0));

    /** Returns a consumer that has read five records from the follower. */
    private static SimClient readAt(Scenario scenario, SimBroker follower) {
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

    private static void commitAndRead(Scenario scenario, SimClient reader, int count, long withinNs) {
        scenario.commit(count);
        long end = scenario.model().committedEnd();
        Scenario.demand(
                "L-02", scenario.cluster.await(withinNs, () -> reader.positionOf(0) == end), "the reader is at " + end);
    }

    private static long recordsOut(Scenario scenario, SimBroker broker) {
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

    private static void assertServedLocally(Scenario scenario, SimClient reader, SimBroker follower) {
        long before = recordsOut(scenario, follower);
        commitAndRead(scenario, reader, 1, 50 * MILLISECOND_NS);
        assertEquals(before + 1, recordsOut(scenario, follower));
    }

    private static long fetchReplies(Scenario scenario) {
        return scenario.process(scenario.leader()).broker.counters().getOrDefault("fetch.replies", 0L);
    }

    private static long fetchesForLoneRecords(Scenario scenario) {
        long before = fetchReplies(scenario);
        long endNs = scenario.cluster.world().scheduler().nowNs();
        for (int i = 0; i < 10; i++) {
            scenario.commit(1);
            endNs += 200 * MILLISECOND_NS;
            scenario.runFor(endNs - scenario.cluster.world().scheduler().nowNs());
        }
        return fetchReplies(scenario) - before;
    }

    // KAFKA-9731: only a follower with readers is sent each high watermark at once.
    void shouldDeliverALoneRecordAtOnceAndFetchNoMoreWithoutReaders(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        for (int i = 0; i < 4; i++) {
            scenario.runFor(i * 700L * MILLISECOND_NS);
            assertServedLocally(scenario, reader, follower);
        }
        assertEquals(30, fetchesForLoneRecords(scenario));
        reader.consumer().pause(PARTITION);
        scenario.runFor(6 * SECOND_NS);
        scenario.commit(1);
        assertEquals(20, fetchesForLoneRecords(scenario));
        reader.consumer().resume(PARTITION);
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

    // KAFKA-14372: the follower hears from no broker and no store, so it still sees itself in the ISR.
    void shouldReadFromTheLeaderWhileAFollowerIsCutOff(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        scenario.holdWatches(follower);
        scenario.isolate(follower);
        commitAndRead(scenario, reader, 1, 50 * MILLISECOND_NS);
        scenario.heal(follower);
        scenario.releaseWatches(follower);
        scenario.awaitInSync(follower, true);
        scenario.runFor(7 * SECOND_NS);
        assertServedLocally(scenario, reader, follower);
    }

    void shouldReadFromTheLeaderWhileAFollowerIsSilent(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        scenario.cutClient(follower);
        commitAndRead(scenario, reader, 1, 2 * SECOND_NS);
        commitAndRead(scenario, reader, 1, 50 * MILLISECOND_NS);
        scenario.healClient(follower);
        scenario.runFor(32 * SECOND_NS);
        assertServedLocally(scenario, reader, follower);
    }

    void shouldKeepReadingFromAFollowerAfterAFailover(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(1, leader);
        SimClient reader = readAt(scenario, follower);
        scenario.kill(leader);
        assertTrue(scenario.awaitOtherLeader(leader) != follower, "the follower leads");
        commitAndRead(scenario, reader, 1, SECOND_NS);
        scenario.runFor(6 * SECOND_NS);
        assertServedLocally(scenario, reader, follower);
    }

    @Setup(brokers = 4)
    void shouldLeaveAFollowerThatIsReassigned(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimClient reader = readAt(scenario, follower);
        List<Integer> others = scenario.cluster.brokers().stream()
                .map(broker -> broker.id)
                .filter(id -> id != follower.id)
                .toList();
        var unused = scenario.client.client().reassign(SimClient.TOPIC, 0, others);
        scenario.await(
                "the move", () -> Set.copyOf(scenario.record().assignment()).equals(Set.copyOf(others)));
        commitAndRead(scenario, reader, 1, SECOND_NS);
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
        scenario.runFor(5 * SECOND_NS);
        reader.consumer().resume(PARTITION);
        scenario.await("all is read", () -> reader.positionOf(0) == 11);
        scenario.start(a);
    }
}
