package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import java.util.List;
import java.util.Map;

/** Retention on brokers with unequal limits (R36), and on replicas that move (R37). */
final class RetentionScenarios {
    private static final BrokerLimits SMALL = BrokerLimits.ofSize(100_000);
    private static final BrokerLimits SHORT = BrokerLimits.ofAge(5_000);

    // D-15: the preferred leader has a limit. After a restart without that limit, only a failover makes it lead.
    void shouldKeepWhatASmallLeaderEvicts(Scenario scenario) {
        keepWhatALeaderEvicts(scenario, SMALL);
    }

    // D-15: the same with a default retention.
    void shouldKeepWhatALeaderWithAShortDefaultEvicts(Scenario scenario) {
        keepWhatALeaderEvicts(scenario, SHORT);
    }

    private static void keepWhatALeaderEvicts(Scenario scenario, BrokerLimits limits) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker small = bulk.leader();
        limit(scenario, bulk, small, limits);
        electPreferred(bulk);
        bulk.commit(200);
        bulk.await("D-15", "another leader", () -> bulk.logStart(small) > 0 && bulk.leader() != small);

        int epoch = bulk.state().leaderEpoch();
        scenario.runFor(125 * SECOND_NS);
        demand("L-11", bulk.state().leaderEpoch() == epoch && bulk.isInSync(small), "the rebalance leaves the leader");

        limit(scenario, bulk, small, BrokerLimits.USUAL);
        requestInVain(bulk);
        SimBroker failed = bulk.leader();
        scenario.kill(failed);
        bulk.await("L-02", "a failover to the preferred leader", () -> bulk.leader() == small);
        // Delays the handover, so that the consumer asks this leader first.
        scenario.cutFromCoordination(small);
        scenario.runFor(SECOND_NS / 10);
        scenario.cluster.world().scheduler().after(SECOND_NS, () -> scenario.healCoordination(small));
        demand("D-15", bulk.firstRead() == 0, "a consumer gets every record");
        scenario.restart(failed);
        bulk.finish();
    }

    // D-15: equal defaults delete from all replicas and move no leader, also while a broker is down.
    void shouldDeleteEverywhereWithEqualDefaults(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        scenario.cluster.brokers().forEach(broker -> limit(scenario, bulk, broker, SHORT));
        electPreferred(bulk);
        int epoch = bulk.state().leaderEpoch();
        bulk.commit(100);
        bulk.await("L-13", "the deletion", () -> bulk.partitionStart(bulk.leader()) == 100);

        SimBroker absent = scenario.replica(0, bulk.leader());
        scenario.kill(absent);
        bulk.commit(100);
        bulk.await("L-13", "the next deletion", () -> bulk.partitionStart(bulk.leader()) == 200);
        scenario.restart(absent);
        bulk.finish();
        demand("L-11", bulk.state().leaderEpoch() == epoch, "the leader stays");
    }

    // D-15: the leader appends a record and loses power between two checks. The record ages from then: not from the
    // next election, and not from the earlier record in its segment.
    void shouldAgeARecordThatWasAppendedJustBeforeACrash(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        BrokerLimits limits = BrokerLimits.ofAge(10_000);
        scenario.cluster.brokers().forEach(broker -> limit(scenario, bulk, broker, limits));
        SimBroker failed = bulk.leader();
        bulk.commit(1);
        scenario.runFor(4 * SECOND_NS);
        bulk.send();
        scenario.stepUntil("the commit", () -> bulk.logEnd() == 2);
        scenario.powerOff(failed);
        scenario.awaitUnregistered(failed);
        scenario.restart(failed);

        // A broker applies retention when it starts, so each restart shows whether it would delete the records.
        SimBroker follower = scenario.replica(0, failed, bulk.leader());
        for (int i = 0; i < 10 && bulk.logStart(follower) == 0; i++) {
            limit(scenario, bulk, follower, limits);
        }
        demand("L-13", bulk.logStart(follower) == 2, "the records have expired");
    }

    // D-15: the leader appends a burst and loses power between two checks. With those records, a follower's log can
    // do without its first segment, but not without the second.
    void shouldCountTheRecordsThatWereAppendedJustBeforeACrash(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        BrokerLimits limits = new BrokerLimits(Long.MAX_VALUE, BrokerLimits.USUAL.retentionMs(), 100_000);
        scenario.cluster.brokers().forEach(broker -> limit(scenario, bulk, broker, limits));
        SimBroker failed = bulk.leader();
        SimBroker follower = scenario.replica(0, failed);
        bulk.commit(100);
        long checkedMs = bulk.rules.nowMs();
        scenario.stepUntil("the next check", () -> bulk.rules.nowMs() > checkedMs);
        for (int i = 0; i < 45; i++) {
            bulk.send();
        }
        scenario.stepUntil("the commit", () -> bulk.logEnd() == 145);
        scenario.powerOff(failed);
        scenario.runFor(2 * SECOND_NS);
        demand("L-13", bulk.logStart(follower) > 0, "the follower deletes before the next election");
    }

    // D-15: two brokers get a short default while the third is down, so they never see its own.
    void shouldKeepTheRecordsOfABrokerWithAnUnknownDefault(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        bulk.commit(100);
        SimBroker absent = scenario.cluster.broker(3);
        scenario.kill(absent);
        scenario.awaitUnregistered(absent);
        List.of(1, 2).forEach(id -> limit(scenario, bulk, scenario.cluster.broker(id), SHORT));
        bulk.await("L-13", "the eviction", () -> bulk.logStart(bulk.leader()) == 100);

        scenario.restart(absent);
        bulk.awaitRecovery();
        demand("D-15", bulk.firstRead() == 0, "a consumer gets every record");
    }

    // L-10, L-13: a shorter default reaches one broker after the other. The first one does not lead meanwhile.
    void shouldApplyANewDefaultOfAllBrokers(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker preferred = bulk.leader();
        bulk.commit(100);
        limit(scenario, bulk, preferred, SHORT);
        bulk.await("L-13", "the eviction", () -> bulk.logStart(preferred) == 100);
        scenario.runFor(2 * SECOND_NS);
        requestInVain(bulk);

        SimBroker last = bulk.leader();
        limit(scenario, bulk, scenario.replica(0, preferred, last), SHORT);
        limit(scenario, bulk, last, SHORT);
        bulk.await("L-10", "the preferred leader", () -> bulk.leader() == preferred);
        scenario.cluster
                .brokers()
                .forEach(broker -> bulk.await("L-13", "the deletion", () -> bulk.logStart(broker) == 100));
    }

    // L-21: the only broker without a limit is down while the others evict past its log end.
    void shouldRejoinBehindTheEvictedRecords(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker large = missEvictions(scenario, bulk, List.of(1, 2));
        bulk.awaitRecovery();
        demand("L-21", bulk.logStart(large) > 20, "the replica has started again");
    }

    // L-21: the only broker with the oldest records is down. They are readable again when it returns.
    void shouldServeReadsWhileTheLargestBrokerIsDown(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        List.of(1, 2).forEach(id -> limit(scenario, bulk, scenario.cluster.broker(id), SMALL));
        bulk.commit(200);
        SimBroker large = scenario.cluster.broker(3);
        scenario.kill(large);
        scenario.awaitUnregistered(large);
        bulk.awaitRecovery();

        scenario.restart(large);
        bulk.awaitRecovery();
        demand("D-15", bulk.firstRead() == 0, "a consumer gets every record");
    }

    // D-15: an empty replica can reach only the small broker, which leads for a moment.
    void shouldStartNoCopyDuringAHandover(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker small = bulk.leader();
        limit(scenario, bulk, small, SMALL);
        electPreferred(bulk);
        SimBroker complete = scenario.replica(0, small);
        SimBroker empty = scenario.replica(1, small);
        List.of(small, complete).forEach(other -> scenario.cut(other, empty));
        scenario.replaceDisk(empty);
        for (int i = 0; i < 200 && bulk.logStart(small) == 0; i++) {
            bulk.commit(1);
        }
        demand("L-13", bulk.logStart(small) > 0 && bulk.leader() == small, "the leader has evicted records");
        // Delays the handover, so that the empty replica asks this leader first.
        scenario.cutFromCoordination(small);
        scenario.heal(small, empty);
        scenario.runFor(SECOND_NS);
        scenario.healCoordination(small);
        bulk.await("D-15", "the handover", () -> bulk.leader() == complete);

        scenario.heal(complete, empty);
        bulk.awaitRecovery();
        demand("D-15", bulk.logStart(empty) == 0, "the copy is complete");
    }

    // D-15: a copy that began after all records were evicted leads when the only complete replica returns.
    void shouldContinueALogThatEndsAtTheStartOfACopy(Scenario scenario) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker brief = scenario.cluster.broker(1);
        SimBroker copy = scenario.cluster.broker(2);
        SimBroker complete = scenario.cluster.broker(3);
        limit(scenario, bulk, brief, SHORT);
        bulk.commit(50);
        bulk.await("L-13", "the eviction", () -> bulk.logStart(brief) == 50);
        scenario.kill(complete);
        scenario.replaceDisk(copy);
        bulk.await("L-21", "the copy", () -> bulk.isInSync(copy));
        scenario.kill(brief);
        bulk.await("L-02", "the copy as the leader", () -> bulk.leader() == copy);

        scenario.restart(complete);
        bulk.awaitRecovery();
        demand("D-15", bulk.firstRead() == 0, "a consumer gets every record");
    }

    // D-15: an old member returns after an unclean election, with a log start that is in the new records.
    void shouldForgetTheLogStartOfALostHistory(Scenario scenario) {
        returnFromALostHistory(scenario, 40);
    }

    // D-15: the same with an empty log, which shows no divergence.
    void shouldForgetTheLogStartOfAnEmptyLog(Scenario scenario) {
        returnFromALostHistory(scenario, 50);
    }

    private static void returnFromALostHistory(Scenario scenario, long deletedBelow) {
        RetentionWorkload bulk = new RetentionWorkload(scenario.cluster);
        SimBroker old = bulk.leader();
        SimBroker elected = scenario.replica(0, old);
        SimBroker third = scenario.replica(1, old);
        bulk.commit(10);
        scenario.kill(elected);
        bulk.commit(40);
        bulk.await("L-02", "the deletion", bulk.deleteRecords(deletedBelow)::isDone);
        List.of(old, third).forEach(scenario::kill);
        scenario.restart(elected);
        bulk.electUnclean(elected);
        scenario.restart(third);
        bulk.commit(50);

        scenario.restart(old);
        bulk.awaitRecovery();
        electPreferred(bulk);
        demand("D-15", bulk.firstRead() == 0 && bulk.logStart(old) == 0, "every replica has the new records");
    }

    // L-04: a replica rejoins behind the evictions of equal limits, which move no leader.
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
        limited.forEach(id -> limit(scenario, bulk, scenario.cluster.broker(id), SMALL));
        SimBroker absent = scenario.cluster.broker(3);
        bulk.commit(20);
        scenario.kill(absent);
        bulk.commit(300);
        scenario.runFor(SECOND_NS);
        scenario.restart(absent);
        return absent;
    }

    private static void limit(Scenario scenario, RetentionWorkload bulk, SimBroker broker, BrokerLimits limits) {
        scenario.kill(broker);
        broker.limits = limits;
        scenario.restart(broker);
        scenario.await(
                "a full ISR",
                () -> scenario.cluster.brokers().stream()
                        .filter(SimBroker::isRunning)
                        .allMatch(bulk::isInSync));
        scenario.runFor(SECOND_NS);
    }

    private static void electPreferred(RetentionWorkload bulk) {
        var unused = bulk.client.electPreferred(RetentionWorkload.TOPIC);
        bulk.await(
                "L-10",
                "the preferred leader",
                () -> bulk.leader().id == bulk.state().assignment().get(0));
    }

    private static void requestInVain(RetentionWorkload bulk) {
        int epoch = bulk.state().leaderEpoch();
        bulk.await("L-02", "the reply", bulk.client.electPreferred(RetentionWorkload.TOPIC)::isDone);
        demand("L-11", bulk.state().leaderEpoch() == epoch, "no election that would be undone");
    }

    private static void alter(RetentionWorkload bulk, String key, String value) {
        bulk.await(
                "L-02", "the alteration", bulk.client.alterTopic(RetentionWorkload.TOPIC, Map.of(key, value))::isDone);
    }
}
