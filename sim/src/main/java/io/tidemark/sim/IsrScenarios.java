package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;

/** Who is in sync, who may join, and what counts while a change of that is under way. */
final class IsrScenarios {
    // RP-03, R=3, minIsr=1: C lags behind what the old leader had committed, and the new one knows less of that.
    void shouldNotLetALaggardBackBeforeItHasWhatTheOldLeaderCommitted() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.isolate(c);
            scenario.commit(3);
            scenario.awaitInSync(c, false);
            scenario.commit(10);
            scenario.kill(a);
            scenario.awaitLeader(b);
            scenario.mend(c);
            scenario.awaitInSync(c, true);
            assertTrue(
                    scenario.log(c).end() >= 13,
                    () -> "logEnd=" + scenario.log(c).end());
            scenario.kill(b);
            scenario.awaitLeader(c);
            scenario.commit(1);
            scenario.end();
        }
    }

    // RP-11, R=3, minIsr=2: the write that lets B join is late, and B has lost everything by then.
    void shouldRejectTheJoinOfAReplicaThatHasLostEverythingMeanwhile() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            scenario.isolate(b);
            scenario.commit(5);
            scenario.awaitInSync(b, false);
            SimCoordination way = scenario.life(a).coordination;
            way.holdCommits();
            scenario.mend(b);
            scenario.await("the write is under way", () -> way.heldCommits() > 0);
            scenario.replaceDisk(b);
            way.releaseCommits();
            scenario.awaitInSync(b, true);
            scenario.kill(a);
            scenario.awaitOtherLeader(a);
            scenario.commit(1);
            scenario.end();
        }
    }

    // RP-17 (a), (d): an idle topic for ten lag times, then single records far apart: nobody leaves the ISR.
    void shouldNotChangeTheIsrOfAnIdleTopic() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(1);
            int writes = scenario.cluster.oracle().recordWrites();
            scenario.runFor(30 * SECOND_NS);
            for (int i = 0; i < 5; i++) {
                scenario.commit(1);
                scenario.runFor(27 * SECOND_NS / 10);
            }
            assertEquals(writes, scenario.cluster.oracle().recordWrites());
            scenario.end();
        }
    }

    // RP-17 (e), R=3, minIsr=2: the leader is cut from its followers, but not from coordination.
    void shouldRejectRatherThanLoseWhenTheLeaderIsCutFromItsFollowers() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.isolate(a);
            Sent early = scenario.send(1)[0];
            scenario.await(
                    "the ISR is the leader alone", () -> scenario.record().isr().size() == 1);
            Sent late = scenario.send(1)[0];
            scenario.await("an outcome", () -> late.outcome != Outcome.PENDING);
            assertTrue(early.outcome != Outcome.OK && late.outcome != Outcome.OK, () -> early + " " + late);
            scenario.mend(a);
            scenario.end();
        }
    }

    // RP-22, R=3: the disk of a follower is replaced by an empty one, and nothing is written.
    void shouldFillAnEmptyDiskWithoutNewRecords() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker follower = scenario.replica(0, scenario.leader());
            scenario.commit(30);
            scenario.replaceDisk(follower);
            scenario.await(
                    "it is back",
                    () -> scenario.isInSync(follower) && scenario.log(follower).end() == 30);
            scenario.end();
        }
    }

    // RP-23, R=3: the leader and one follower do not see each other, the third broker sees both.
    void shouldChangeTheIsrOnceWhenOnePathIsCut() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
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
            scenario.mend(a, b);
            scenario.awaitInSync(b, true);
            scenario.end();
        }
    }

    // L-04, R=3, minIsr=2: nobody sends anything. A holds B for dead, since something refuses connections in B's name,
    // while B fetches from A over a new connection.
    void shouldTakeAnIdleFollowerBackThatWasHeldForDead() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            scenario.commit(3);
            scenario.life(a).stallConductor(SECOND_NS);
            scenario.refuse(a, b);
            scenario.awaitInSync(b, false);
            scenario.acceptByAll(b);
            scenario.awaitInSync(b, true);
            scenario.end();
        }
    }

    // I-08, R=3, minIsr=1: the join of B is stored and its leader does not know yet; what B lacks is not committed.
    void shouldCountAReplicaFromTheMomentItsJoinIsProposed() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.isolate(b);
            scenario.commit(3);
            scenario.awaitInSync(b, false);
            SimCoordination way = scenario.life(a).coordination;
            way.holdReplies();
            scenario.holdWatches(a);
            scenario.mend(b);
            scenario.awaitInSync(b, true);
            scenario.cut(a, b);
            Sent sent = scenario.send(1)[0];
            scenario.await("A and C have it", () -> scenario.log(c).end() == 4);
            scenario.runFor(SECOND_NS);
            assertEquals(Outcome.PENDING, sent.outcome);
            way.releaseReplies(true);
            scenario.releaseWatches(a);
            scenario.mend(a, b);
            scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
            assertEquals(Outcome.OK, sent.outcome);
            scenario.end();
        }
    }

    // KIP-497, R=3, minIsr=1: the join of B is stored, the answer is lost, and B dies: the leader must find out first.
    void shouldNotTakeAJoinOfUnknownOutcomeForRejected() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.isolate(b);
            scenario.commit(3);
            scenario.awaitInSync(b, false);
            SimCoordination way = scenario.life(a).coordination;
            way.holdReplies();
            scenario.holdWatches(a);
            scenario.mend(b);
            scenario.awaitInSync(b, true);
            scenario.kill(b);
            Sent sent = scenario.send(1)[0];
            scenario.await("A and C have it", () -> scenario.log(c).end() == 4);
            scenario.runFor(SECOND_NS / 2);
            assertEquals(Outcome.PENDING, sent.outcome);
            way.releaseReplies(false);
            scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
            assertEquals(Outcome.OK, sent.outcome);
            scenario.releaseWatches(a);
            scenario.start(b);
            scenario.awaitInSync(b, true);
            scenario.end();
        }
    }

    // K-04, R=3, minIsr=1: A's write of B's join is on its way for long. That the record has not moved says nothing.
    void shouldNotSettleAJoinByReadingARecordThatHasNotMoved() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            scenario.isolate(b);
            scenario.commit(3);
            scenario.awaitInSync(b, false);
            SimCoordination way = scenario.life(a).coordination;
            way.holdCommits();
            scenario.mend(b);
            scenario.await("the join is under way", () -> way.heldCommits() > 0);
            scenario.isolate(b);
            scenario.send(3);
            scenario.runFor(SECOND_NS / 2);
            way.giveHeldCommitsUp();
            scenario.runFor(SECOND_NS);
            way.releaseCommits();
            scenario.runFor(SECOND_NS);
            scenario.mend(b);
            scenario.commit(1);
            scenario.end();
        }
    }

    // KIP-966, R=3, minIsr=2: B leads, and does not know how much A had committed. C has what B knows of, and no more.
    void shouldLetNobodyJoinWhoLacksWhatTheEpochBeganWith() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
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
            scenario.await("B has it", () -> scenario.log(b).end() == 4);
            scenario.cluster.network().cut(a.machine.host, b.machine.host);
            scenario.await("it is acknowledged", () -> sent.outcome == Outcome.OK);
            assertEquals(3, scenario.log(b).highWatermark);
            scenario.kill(a);
            scenario.awaitLeader(b);
            scenario.cluster.network().slowDown(b.machine.host, c.machine.host, 500_000);
            scenario.mend(c);
            scenario.awaitInSync(c, true);
            assertEquals(4, scenario.log(c).end());
            scenario.end();
        }
    }

    // I-14, R=3, minIsr=1: A asks for a smaller ISR; the others find it dead, and the write arrives after the election.
    void shouldNotWriteAnIsrOverARecordThatHasMovedOn() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.commit(3);
            SimCoordination way = scenario.life(a).coordination;
            way.holdCommits();
            scenario.cut(a, b);
            scenario.send(1);
            scenario.await("the write is under way", () -> way.heldCommits() > 0);
            scenario.holdWatches(a);
            scenario.mend(a, b);
            scenario.refuse(b, a);
            scenario.refuse(c, a);
            scenario.awaitOtherLeader(a);
            way.releaseCommits();
            scenario.runFor(SECOND_NS / 2);
            scenario.releaseWatches(a);
            scenario.commit(1);
            scenario.end();
        }
    }

    // R-02, R=3, minIsr=2: the leader's lane waits for its disk for a minute, while its session is renewed as ever.
    void shouldHandOverWhatALaneLeadsThatStandsStill() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.life(a).stallLanes(60 * SECOND_NS);
            scenario.awaitOtherLeader(a);
            scenario.commit(5);
            assertEquals(1, scenario.life(a).broker.counters().get("lane.stalls"));
            scenario.awaitInSync(a, true);
            assertEquals(8, scenario.log(a).end());
            scenario.end();
        }
    }

    // I-16, R=3, minIsr=2: a fetch is on its way while its follower loses its session and is registered anew. It comes
    // when the leader knows that, and changes nothing.
    void shouldNotHearAFetchOfAnEarlierRegistration() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            scenario.commit(5);
            scenario.cluster.network().cut(follower.machine.host, leader.machine.host);
            scenario.appendAtLeader();
            scenario.runFor(Scenario.SECOND_NS / 10);
            scenario.cutFromCoordination(follower);
            scenario.await(
                    "the end of its registration",
                    () -> !scenario.cluster.oracle().registered().containsKey(follower.id));
            scenario.mendCoordination(follower);
            scenario.await(
                    "a new registration",
                    () -> scenario.cluster.oracle().registered().containsKey(follower.id));
            scenario.runFor(Scenario.SECOND_NS / 10);

            scenario.cluster.network().heal(follower.machine.host, leader.machine.host);
            scenario.await(
                    "the old fetch came",
                    () -> scenario.cluster.oracle().sometimes().counts().containsKey(StaleRequests.EARLIER_PROCESS));
            scenario.awaitInSync(follower, true);
            scenario.end();
        }
    }
}
