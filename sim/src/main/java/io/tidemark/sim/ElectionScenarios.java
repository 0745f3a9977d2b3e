package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertNotEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static java.util.Objects.requireNonNull;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import java.nio.file.Path;
import java.util.List;

/** Who leads when leaders, controllers and all others die, and that nothing acknowledged is lost by it. */
final class ElectionScenarios {
    // RP-01, R=2, minIsr=1: the follower restarts with an old high watermark, and the leader dies before it has
    // fetched.
    void shouldKeepCommittedRecordsWhenTheFollowerRestartsAndTheLeaderDies() {
        try (Scenario scenario = new Scenario(3, 2, 1)) {
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            scenario.commit(5);
            scenario.kill(follower);
            scenario.start(follower);
            scenario.kill(leader);

            scenario.awaitLeader(follower);
            assertEquals(5, scenario.log(follower).end());
            scenario.commit(1);
            scenario.end();
        }
    }

    // RP-10, R=3, minIsr=2: the last replica standing takes records of acks LEADER, and then loses its tail.
    void shouldNeitherCommitNorLoseAnythingWithTheLastReplicaStanding() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker c = scenario.leader();
            SimBroker a = scenario.replica(0, c);
            SimBroker b = scenario.replica(0, c, a);
            scenario.commit(3);
            scenario.kill(a);
            scenario.kill(b);
            scenario.await("the ISR is C alone", () -> scenario.record().isr().size() == 1);
            long committed = scenario.model().committedEnd();
            Sent rejected = scenario.send(1)[0];
            scenario.await("an outcome", () -> rejected.outcome != Outcome.PENDING);
            // Its time may end while the leader is asked once more.
            assertNotEquals(Outcome.OK, rejected.outcome);
            scenario.appendAtLeader();
            scenario.appendAtLeader();
            assertEquals(committed, scenario.model().committedEnd());
            scenario.powerOff(c);
            scenario.start(a);
            scenario.start(b);

            scenario.awaitOtherLeader(c);
            scenario.commit(1);
            scenario.start(c);
            scenario.awaitInSync(c, true);
            scenario.end();
            assertTrue(scenario.cluster.oracle().sometimes().counts().containsKey("eligible leader elected"));
        }
    }

    // RP-16, R=3: all restart while nobody can be elected, and again before anybody was.
    void shouldKeepEverythingThroughRestartsWithoutALeader() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(10);
            scenario.runFor(6 * SECOND_NS);
            scenario.cluster.brokers().forEach(scenario::kill);
            scenario.cluster.brokers().forEach(scenario::start);
            scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
            scenario.runFor(12 * SECOND_NS);
            scenario.cluster.brokers().forEach(scenario::kill);
            scenario.cluster.brokers().forEach(scenario::start);
            scenario.commit(1);
            scenario.end();
        }
    }

    // RP-25, R=5, minIsr=1: the ISR shrinks to the leader, which acknowledges alone and dies: nobody takes its place.
    void shouldStayWithoutALeaderRatherThanForgetWhatTheLastOneAcknowledged() {
        try (Scenario scenario = new Scenario(5, 5, 1)) {
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.isolate(a);
            scenario.commit(3);
            assertEquals(1, scenario.record().isr().size());
            scenario.kill(a);
            scenario.mend(a);
            int epoch = scenario.record().leaderEpoch();
            scenario.runFor(15 * SECOND_NS);
            assertEquals(epoch, scenario.record().leaderEpoch());
            scenario.start(a);
            scenario.awaitLeader(a);
            scenario.commit(1);
            scenario.end();
        }
    }

    // R=3, minIsr=1: f+1 replicas survive f failures, also when both that fail lead, one after the other.
    void shouldKeepEverythingWhenTwoLeadersInARowDie() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker first = scenario.leader();
            scenario.commit(5);
            scenario.kill(first);
            SimBroker second = scenario.awaitOtherLeader(first);
            scenario.commit(5);
            scenario.kill(second);
            SimBroker third = scenario.awaitOtherLeader(second);
            scenario.commit(5);
            assertEquals(15, scenario.log(third).highWatermark);
            scenario.await("all is read", () -> scenario.client.positionOf(0) == 15);
            scenario.end();
        }
    }

    // R=3: all processes are killed at once; the page caches live, so that nobody has lost anything.
    void shouldKeepEverythingWhenAllProcessesAreKilledAtOnce() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(10);
            scenario.cluster.brokers().forEach(scenario::kill);
            scenario.runFor(10 * SECOND_NS);
            scenario.cluster.brokers().forEach(scenario::start);
            scenario.commit(1);
            assertEquals(11, scenario.model().committedEnd());
            scenario.end();
        }
    }

    // R=1: the only replica is killed with records that nothing has forced.
    void shouldKeepEverythingWhenTheOnlyReplicaIsKilled() {
        try (Scenario scenario = new Scenario(3, 1, 1)) {
            SimBroker only = scenario.leader();
            scenario.commit(10);
            scenario.kill(only);
            scenario.runFor(5 * SECOND_NS);
            scenario.start(only);
            scenario.commit(1);
            assertEquals(11, scenario.model().committedEnd());
            scenario.end();
        }
    }

    // R=3, minIsr=2: nobody reaches coordination. The policy is STOP: nothing is taken, nobody is elected, nothing
    // lost.
    void shouldTakeNothingWhileCoordinationIsLost() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(3);
            scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
            scenario.runFor(5 * SECOND_NS);
            long end = scenario.log(scenario.leader()).end();
            int writes = scenario.cluster.oracle().recordWrites();
            Sent sent = scenario.send(1)[0];
            Sent atLeader = scenario.client.send(false);
            scenario.runFor(15 * SECOND_NS);
            assertTrue(sent.outcome != Outcome.OK && atLeader.outcome != Outcome.OK, () -> sent + " " + atLeader);
            assertEquals(end, scenario.log(scenario.leader()).end());
            assertEquals(writes, scenario.cluster.oracle().recordWrites());
            scenario.cluster.brokers().forEach(scenario::mendCoordination);
            scenario.end();
        }
    }

    // F05, R=3, minIsr=1: an older copy of a follower's folder is brought back; the follower must not lead before it
    // has fetched what is missing, although nothing in the folder tells that it is old.
    void shouldNotTrustADirectoryThatWasBroughtBack() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            SimBroker other = scenario.replica(0, leader, follower);
            scenario.commit(3);
            Path copy = follower.backUp();
            scenario.kill(follower);
            scenario.restart(follower);
            scenario.awaitInSync(follower, true);
            scenario.commit(5);
            scenario.kill(follower);
            scenario.cluster.oracle().onPowerLost(follower);
            scenario.log(follower).flushed = 0;
            follower.restore(copy);
            scenario.kill(other);
            scenario.kill(leader);
            scenario.restart(follower);
            SeenBroker life = requireNonNull(scenario.cluster.oracle().lastIncarnation(follower.id));
            assertEquals(life.incarnation(), life.intactSince());
            scenario.end();
            assertEquals(8, scenario.model().committedEnd());
        }
    }

    // KIP-966, R=2, minIsr=1: A's machine lost power and is back, B is not: nobody leads until B is there.
    void shouldNotElectAMemberThatMayHaveLostRecords() {
        try (Scenario scenario = new Scenario(3, 2, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            scenario.commit(5);
            scenario.runFor(SECOND_NS);
            int epoch = scenario.record().leaderEpoch();
            scenario.kill(b);
            scenario.powerOff(a);
            scenario.restart(a);
            scenario.runFor(10 * SECOND_NS);
            assertEquals(epoch, scenario.record().leaderEpoch());
            scenario.start(b);
            scenario.awaitLeader(b);
            scenario.commit(1);
            scenario.end();
            assertEquals(6, scenario.model().committedEnd());
        }
    }

    // C-01, R=3, minIsr=1: a controller elects, and is replaced before its write arrives, which is before the next
    // one's.
    void shouldRejectTheElectionOfAControllerWhoseTermIsOver() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            scenario.commit(3);
            scenario.leadBesideTheController();
            SimBroker a = scenario.leader();
            SimBroker controller = scenario.controller();
            SimCoordination next = scenario.life(scenario.replica(0, a, controller)).coordination;
            next.holdRecords();
            long term = scenario.cluster.oracle().controllerEpoch();
            SimCoordination way = scenario.life(controller).coordination;
            way.holdCommits();
            scenario.kill(a);
            scenario.await("the write is under way", () -> way.heldCommits() > 0);
            scenario.cutFromCoordination(controller);
            scenario.await("the next term", () -> scenario.cluster.oracle().controllerEpoch() > term);
            scenario.mendCoordination(controller);
            way.releaseCommits();
            scenario.runFor(SECOND_NS);
            next.releaseCommits();
            scenario.awaitOtherLeader(a);
            scenario.commit(1);
            scenario.end();
        }
    }

    // K-03, R=3, minIsr=1: a follower starts again while the watches of the others are interrupted; they begin anew
    // with a list.
    void shouldLearnFromAListWhatAnInterruptedWatchMissed() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            scenario.commit(3);
            SimBroker b = scenario.replica(0, scenario.leader());
            List<SimBroker> others = scenario.cluster.brokers().stream()
                    .filter(each -> each != b)
                    .toList();
            others.forEach(scenario::holdWatches);
            scenario.kill(b);
            scenario.restart(b);
            others.forEach(scenario::interruptWatches);
            others.forEach(scenario::releaseWatches);
            scenario.commit(1);
            scenario.await("B is in sync", () -> scenario.record().isr().contains(new SeenRecord.Member(b.id, 2)));
            scenario.end();
        }
    }

    // L-11, R=3: the controller alone is refused in the name of a leader that lives.
    void shouldReplaceNoLeaderThatOnlyTheControllerFindsDead() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            scenario.commit(3);
            scenario.leadBesideTheController();
            SimBroker a = scenario.leader();
            SimBroker controller = scenario.controller();
            int epoch = scenario.record().leaderEpoch();
            scenario.refuse(controller, a);
            scenario.runFor(5 * SECOND_NS);
            Scenario.demand("L-11", scenario.record().leaderEpoch() == epoch, "the leader stays: " + scenario.record());
            scenario.end();
        }
    }

    // L-11, R=3, minIsr=2: the leader's process stands still for less than its session, and its connections break. The
    // others ask whether it is dead: who does not answer is not.
    void shouldKeepALeaderThatStandsStillForLessThanItsSession() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(3);
            SimBroker a = scenario.leader();
            int epoch = scenario.record().leaderEpoch();
            long sessionNs = scenario.cluster.world().knobs().sessionTtl().toNanos();
            scenario.life(a).pause(sessionNs * 2 / 3);
            scenario.cutFromCoordination(a);
            for (SimBroker other : List.of(scenario.replica(0, a), scenario.replica(1, a))) {
                assertTrue(scenario.cluster.network().reset(a.machine.host, other.machine.host) > 0);
            }
            Sent sent = scenario.send(1)[0];
            scenario.runFor(sessionNs * 2 / 3);
            assertEquals(Outcome.PENDING, sent.outcome);
            scenario.mendCoordination(a);
            scenario.await("it is acknowledged", () -> sent.outcome == Outcome.OK);
            scenario.runFor(2 * sessionNs);
            assertEquals(epoch, scenario.record().leaderEpoch());
            scenario.end();
        }
    }

    // KIP-966, I-12, R=3, minIsr=2: all machines lose power at once, and what was committed may be on no disk. When all
    // are back, the one with the most leads, though it is the last of the assignment.
    void shouldElectTheFarthestLogAfterAllLostTheirPower() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(10);
            SimBroker farthest = scenario.replica(2);
            int epoch = scenario.record().leaderEpoch();
            farthest.replicas().forEach(view -> view.log().flush());
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.cluster.brokers().stream()
                    .filter(broker -> broker != farthest)
                    .forEach(scenario::start);
            scenario.runFor(20 * SECOND_NS);
            Scenario.demand("I-17", scenario.record().leaderEpoch() == epoch, "nobody leads as long as one is missing");
            scenario.start(farthest);
            scenario.awaitLeader(farthest);
            Scenario.demand("I-17", scenario.model().committedEnd() == 10, "nothing is lost");
            scenario.commit(1);
            scenario.end();
        }
    }
}
