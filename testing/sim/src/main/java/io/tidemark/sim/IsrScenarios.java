package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;

/** ISR membership, and commits while an ISR change is in flight. */
final class IsrScenarios {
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
        scenario.await("the end of the incarnation", () -> !OutageScenarios.isContinuing(scenario, follower));
        scenario.healCoordination(follower);
        scenario.awaitRegistered(follower);
        scenario.runFor(Scenario.SECOND_NS / 10);

        scenario.cluster.network().heal(follower.machine.host, leader.machine.host);
        scenario.await("the old fetch came", () -> scenario.hasReached(StaleRequests.EARLIER_PROCESS));
        scenario.awaitInSync(follower, true);
    }
}
