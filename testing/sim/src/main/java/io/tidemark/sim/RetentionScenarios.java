package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Retention on brokers with unequal size limits (R36), and on replicas that move (R37). */
final class RetentionScenarios {
    private static final long LIMIT_BYTES = 100_000;

    // D-15: the preferred leader has a limit. It also leads again after a restart without that limit.
    void shouldKeepWhatASmallLeaderEvicts(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker small = bulk.leader();
        limit(scenario, bulk, small, LIMIT_BYTES);
        electPreferred(bulk);
        bulk.commit(200);
        bulk.await("D-15", "another leader", () -> bulk.logStart(small) > 0 && bulk.leader() != small);

        int epoch = bulk.state().leaderEpoch();
        scenario.runFor(125 * SECOND_NS);
        demand("L-11", bulk.state().leaderEpoch() == epoch && bulk.isInSync(small), "the rebalance leaves the leader");

        limit(scenario, bulk, small, Long.MAX_VALUE);
        electPreferred(bulk);
        scenario.runFor(2 * SECOND_NS);
        bulk.finish();
    }

    // D-15: the only broker without a limit is down while the others evict past its log end.
    void shouldKeepALogThatEndsBeforeTheEvictedRecords(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker large = missEvictions(scenario, bulk, List.of(1, 2));
        scenario.runFor(5 * SECOND_NS);
        demand("D-15", bulk.logStart(large) == 0 && !bulk.isInSync(large), "the replica keeps its log");

        bulk.deleteRecords(bulk.logStart(bulk.leader()));
        bulk.finish();
    }

    // D-15: the small broker leads alone, and a large one returns with an empty disk before the other.
    void shouldWaitForTheEvictedRecordsOfAnAbsentReplica(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker small = scenario.cluster.broker(1);
        SimBroker complete = scenario.cluster.broker(2);
        SimBroker replaced = scenario.cluster.broker(3);
        limit(scenario, bulk, small, LIMIT_BYTES);
        bulk.commit(200);
        scenario.kill(complete);
        scenario.replaceDisk(replaced);
        scenario.await("the small leader", () -> bulk.leader() == small);

        Consumer consumer = bulk.client.consumer(ConsumerConfig.builder().build());
        consumer.assign(RetentionWorkload.TOPIC);
        consumer.seekToBeginning();
        List<ConsumedRecord> read = new ArrayList<>();
        BooleanSupplier hasRead = () -> read.addAll(consumer.poll(Duration.ZERO));
        demand("D-15", !scenario.cluster.await(3 * SECOND_NS, hasRead), "the consumer waits");

        scenario.restart(complete);
        scenario.await("records", hasRead);
        bulk.finish();
        demand("D-15", read.get(0).offset() == 0 && bulk.logStart(replaced) == 0, "no record is skipped");
    }

    // L-04: the same with equal limits needs no operator, and moves no leader.
    void shouldRejoinBehindTheEvictionsOfAnEqualLimit(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker late = missEvictions(scenario, bulk, List.of(1, 2, 3));
        int epoch = bulk.state().leaderEpoch();
        bulk.commit(200);
        scenario.runFor(2 * SECOND_NS);
        demand("L-04", bulk.isInSync(late) && bulk.state().leaderEpoch() == epoch, "the replica is in sync");
        scenario.cluster.brokers().forEach(broker -> demand("L-13", bulk.logStart(broker) > 400, "the limit holds"));
    }

    // D-16, D-17: the only replica moves twice and is killed. One segment is 100 s older than the other.
    @Setup(replicationFactor = 1, minIsr = 1)
    void shouldExpireRecordsThatHaveMoved(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        alter(bulk, "segment.ms", "10000");
        bulk.commit(5);
        scenario.runFor(100 * SECOND_NS);
        bulk.commit(5);
        for (int i = 0; i < 2; i++) {
            List<Integer> target = List.of(bulk.leader().id % 3 + 1);
            var unused = bulk.client.reassign(RetentionWorkload.TOPIC, 0, target);
            scenario.await("the move", () -> bulk.state().assignment().equals(target));
            scenario.runFor(SECOND_NS);
        }
        scenario.kill(bulk.leader());
        scenario.restart(bulk.leader());
        bulk.finish();

        bulk.rules.allowDeletion(5);
        alter(bulk, "retention.ms", "90000");
        scenario.runFor(35 * SECOND_NS);
        demand("D-16", bulk.logStart(bulk.leader()) == 5, "only the older segment has expired");
    }

    // D-16: the clock of a data directory stops while its machine is off.
    void shouldLearnAgesAfterAPowerFailure(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        bulk.commit(80);
        SimBroker follower = scenario.replica(0, bulk.leader());
        follower.writeBack();
        scenario.powerOff(follower);
        scenario.runFor(20 * SECOND_NS);
        scenario.restart(follower);
        bulk.finish();
    }

    /** Returns broker 3, which has just started again. */
    private static SimBroker missEvictions(Scenario scenario, RetentionWorkload bulk, List<Integer> limited) {
        limited.forEach(id -> limit(scenario, bulk, scenario.cluster.broker(id), LIMIT_BYTES));
        SimBroker absent = scenario.cluster.broker(3);
        bulk.commit(20);
        scenario.kill(absent);
        bulk.commit(300);
        scenario.runFor(SECOND_NS);
        scenario.restart(absent);
        return absent;
    }

    private static void limit(Scenario scenario, RetentionWorkload bulk, SimBroker broker, long bytes) {
        scenario.cluster.sizeLimits.put(broker.id, bytes);
        scenario.kill(broker);
        scenario.restart(broker);
        scenario.await("a full ISR", () -> scenario.cluster.brokers().stream().allMatch(bulk::isInSync));
        scenario.runFor(SECOND_NS);
    }

    private static void electPreferred(RetentionWorkload bulk) {
        var unused = bulk.client.electPreferred(RetentionWorkload.TOPIC);
        bulk.await(
                "L-10",
                "the preferred leader",
                () -> bulk.leader().id == bulk.state().assignment().get(0));
    }

    private static void alter(RetentionWorkload bulk, String key, String value) {
        bulk.await(
                "L-02", "the alteration", bulk.client.alterTopic(RetentionWorkload.TOPIC, Map.of(key, value))::isDone);
    }
}
