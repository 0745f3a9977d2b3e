package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;

/** ISR membership, and commits while an ISR change is in flight. */
final class IsrScenarios {
    // RP-03: C lacks committed records, and the new leader's high watermark is stale.
    @Setup(minIsr = 1)
    void shouldKeepAFollowerOutOfTheIsrUntilItHasAllCommittedRecords(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.isolate(c);
        scenario.commit(3);
        scenario.awaitInSync(c, false);
        scenario.commit(10);
        scenario.kill(a);
        scenario.awaitLeader(b);
        scenario.heal(c);
        scenario.awaitInSync(c, true);
        assertTrue(
                scenario.log(c).end() >= 13, () -> "logEnd=" + scenario.log(c).end());
        scenario.kill(b);
        scenario.awaitLeader(c);
        scenario.commit(1);
    }

    // RP-11: the write that adds B is delayed until B has lost its disk.
    void shouldRejectADelayedJoinOfAReplicaThatLostItsDisk(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.isolate(b);
        scenario.commit(5);
        scenario.awaitInSync(b, false);
        SimCoordination way = scenario.process(a).coordination;
        way.holdCommits();
        scenario.heal(b);
        scenario.await("the write is in flight", () -> way.heldCommits() > 0);
        scenario.replaceDisk(b);
        way.releaseCommits();
        scenario.awaitInSync(b, true);
        scenario.kill(a);
        scenario.awaitOtherLeader(a);
        scenario.commit(1);
    }

    // RP-17 (a), (d): the topic is idle for ten lag limits, and then receives occasional records.
    void shouldNotChangeTheIsrOfAnIdleTopic(Scenario scenario) {
        scenario.commit(1);
        int writes = scenario.cluster.oracle().recordWrites();
        scenario.runFor(30 * SECOND_NS);
        for (int i = 0; i < 5; i++) {
            scenario.commit(1);
            scenario.runFor(27 * SECOND_NS / 10);
        }
        assertEquals(writes, scenario.cluster.oracle().recordWrites());
    }

    // RP-17 (e): the leader still reaches the coordination service.
    void shouldRejectAppendsWhenTheLeaderCannotReachItsFollowers(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        // The followers are cut from each other too, or one of them would take over.
        scenario.cluster.brokers().forEach(scenario::isolate);
        Sent early = scenario.send(1)[0];
        scenario.awaitIsrSize(1);
        Sent late = scenario.send(1)[0];
        scenario.await("an outcome", () -> late.outcome != Outcome.PENDING);
        assertTrue(early.outcome != Outcome.OK && late.outcome != Outcome.OK, () -> early + " " + late);
        scenario.heal(a);
    }

    // RP-22: a follower's disk is replaced while the topic is idle.
    void shouldFillAnEmptyDiskWithoutNewRecords(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        scenario.commit(30);
        scenario.replaceDisk(follower);
        scenario.await(
                "it is back",
                () -> scenario.isInSync(follower) && scenario.log(follower).end() == 30);
    }

    // RP-23: the leader and one follower are partitioned; the third broker reaches both.
    void shouldChangeTheIsrOnceWhenOneLinkIsCut(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.commit(3);
        int writes = scenario.cluster.oracle().recordWrites();
        scenario.cut(a, b);
        scenario.commit(3);
        scenario.runFor(30 * SECOND_NS);
        scenario.commit(3);
        assertEquals(writes + 1, scenario.cluster.oracle().recordWrites());
        assertEquals(a, scenario.leader());
        scenario.heal(a, b);
        scenario.awaitInSync(b, true);
    }

    // L-04: A considers B dead because connections to it are refused, while B fetches over a new connection.
    void shouldReadmitAnIdleFollowerThatWasConsideredDead(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.commit(3);
        scenario.process(a).stallConductor(SECOND_NS);
        scenario.refuse(a, b);
        scenario.awaitInSync(b, false);
        scenario.acceptFromAll(b);
        scenario.awaitInSync(b, true);
    }

    // I-08: B's join is stored, but the leader has no reply yet. Records that B lacks must not commit.
    @Setup(minIsr = 1)
    void shouldCountAReplicaFromTheMomentItsJoinIsProposed(Scenario scenario) {
        SimBroker a = scenario.leadAsTheController();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.isolate(b);
        scenario.commit(3);
        scenario.awaitInSync(b, false);
        SimCoordination way = scenario.process(a).coordination;
        way.holdReplies();
        scenario.holdWatches(a);
        scenario.heal(b);
        scenario.awaitInSync(b, true);
        scenario.cut(a, b);
        Sent sent = scenario.send(1)[0];
        scenario.awaitLogEnd(c, 4);
        scenario.runFor(SECOND_NS);
        assertEquals(Outcome.PENDING, sent.outcome);
        way.releaseReplies(true);
        scenario.releaseWatches(a);
        scenario.heal(a, b);
        scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
        assertEquals(Outcome.OK, sent.outcome);
    }

    // KIP-497: B's join is stored, the reply is lost, and B dies. The leader must resolve the outcome first.
    @Setup(minIsr = 1)
    void shouldNotTreatAJoinWithAnUnknownOutcomeAsRejected(Scenario scenario) {
        SimBroker a = scenario.leadAsTheController();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.isolate(b);
        scenario.commit(3);
        scenario.awaitInSync(b, false);
        SimCoordination way = scenario.process(a).coordination;
        way.holdReplies();
        scenario.holdWatches(a);
        scenario.heal(b);
        scenario.awaitInSync(b, true);
        scenario.kill(b);
        Sent sent = scenario.send(1)[0];
        scenario.awaitLogEnd(c, 4);
        scenario.runFor(SECOND_NS / 2);
        assertEquals(Outcome.PENDING, sent.outcome);
        way.releaseReplies(false);
        scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
        assertEquals(Outcome.OK, sent.outcome);
        scenario.releaseWatches(a);
        scenario.start(b);
        scenario.awaitInSync(b, true);
    }

    // K-04: the write is delayed, so an unchanged partition state does not prove that it failed.
    @Setup(minIsr = 1)
    void shouldNotResolveAJoinFromAnUnchangedPartitionState(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.isolate(b);
        scenario.commit(3);
        scenario.awaitInSync(b, false);
        SimCoordination way = scenario.process(a).coordination;
        way.holdCommits();
        scenario.heal(b);
        scenario.await("the join is in flight", () -> way.heldCommits() > 0);
        scenario.isolate(b);
        scenario.send(3);
        scenario.runFor(SECOND_NS / 2);
        way.timeOutHeldCommits();
        scenario.runFor(SECOND_NS);
        way.releaseCommits();
        scenario.runFor(SECOND_NS);
        scenario.heal(b);
        scenario.commit(1);
    }

    // KIP-966: the new leader B does not know A's high watermark. C has records only up to B's.
    void shouldRejectAJoinBelowTheEpochStartOffset(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(3);
        scenario.runFor(SECOND_NS);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        scenario.isolate(c);
        scenario.restart(c);
        Sent sent = scenario.send(1)[0];
        scenario.awaitLogEnd(b, 4);
        scenario.cluster.network().cut(a.machine.host, b.machine.host);
        scenario.await("it is acknowledged", () -> sent.outcome == Outcome.OK);
        assertEquals(3, scenario.log(b).highWatermark);
        scenario.kill(a);
        scenario.awaitLeader(b);
        scenario.cluster.network().slowDown(b.machine.host, c.machine.host, 500_000);
        scenario.heal(c);
        scenario.awaitInSync(c, true);
        assertEquals(4, scenario.log(c).end());
    }

    // I-14: A's ISR shrink arrives after another leader was elected.
    @Setup(minIsr = 1)
    void shouldRejectAnIsrChangeBasedOnAStalePartitionState(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(3);
        SimCoordination way = scenario.process(a).coordination;
        way.holdCommits();
        scenario.cut(a, b);
        scenario.send(1);
        scenario.await("the write is in flight", () -> way.heldCommits() > 0);
        scenario.holdWatches(a);
        scenario.heal(a, b);
        scenario.refuse(b, a);
        scenario.refuse(c, a);
        scenario.awaitOtherLeader(a);
        way.releaseCommits();
        scenario.runFor(SECOND_NS / 2);
        scenario.releaseWatches(a);
        scenario.commit(1);
    }

    // the leader's lane blocks on its disk for a minute while its session stays alive.
    void shouldResignWhenALaneStalls(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.process(a).stallLanes(60 * SECOND_NS);
        scenario.awaitOtherLeader(a);
        scenario.commit(5);
        assertEquals(1, scenario.process(a).broker.counters().get("lane.stalls"));
        scenario.awaitInSync(a, true);
        assertEquals(8, scenario.log(a).end());
    }

    // I-16: a delayed fetch arrives after the leader has seen the follower's new registration.
    void shouldIgnoreAFetchOfAnEarlierRegistration(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        scenario.commit(5);
        scenario.cluster.network().cut(follower.machine.host, leader.machine.host);
        scenario.appendAtLeader();
        scenario.runFor(Scenario.SECOND_NS / 10);
        scenario.cutFromCoordination(follower);
        scenario.awaitUnregistered(follower);
        scenario.healCoordination(follower);
        scenario.awaitRegistered(follower);
        scenario.runFor(Scenario.SECOND_NS / 10);

        scenario.cluster.network().heal(follower.machine.host, leader.machine.host);
        scenario.await("the old fetch came", () -> scenario.hasReached(StaleRequests.EARLIER_PROCESS));
        scenario.awaitInSync(follower, true);
    }
}
