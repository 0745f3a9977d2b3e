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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link ElectionScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class ElectionScenariosTest {
    // RP-01: the follower restarts with a stale high watermark, and the leader dies before the first fetch.
    @Test
    @Setup(replicationFactor = 2, minIsr = 1)
    void shouldKeepCommittedRecordsWhenTheFollowerRestartsAndTheLeaderDies(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        scenario.commit(5);
        scenario.kill(follower);
        scenario.start(follower);
        scenario.kill(leader);

        scenario.awaitLeader(follower);
        assertEquals(5, scenario.log(follower).end());
        scenario.commit(1);
    }

    // RP-10: the last replica accepts records with acks LEADER, and then loses its tail.
    @Test
    void shouldKeepCommittedRecordsWhenTheLastReplicaLosesItsTail(Scenario scenario) {
        SimBroker c = scenario.leader();
        SimBroker a = scenario.replica(0, c);
        SimBroker b = scenario.replica(0, c, a);
        scenario.commit(3);
        scenario.kill(a);
        scenario.kill(b);
        scenario.awaitIsrSize(1);
        long committed = scenario.model().committedEnd();
        Sent rejected = scenario.send(1)[0];
        scenario.await("an outcome", () -> rejected.outcome != Outcome.PENDING);
        // The send may time out during a retry instead of being rejected.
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
        assertTrue(scenario.hasReached("eligible leader elected"));
    }

    // RP-16: all brokers restart twice before any can be elected.
    @Test
    void shouldKeepAllRecordsThroughRestartsWithoutALeader(Scenario scenario) {
        scenario.commit(10);
        scenario.runFor(6 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.cluster.brokers().forEach(scenario::start);
        scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
        scenario.runFor(12 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.cluster.brokers().forEach(scenario::start);
        scenario.commit(1);
    }

    // RP-25: the ISR shrinks to the leader, which commits alone and dies.
    @Test
    @Setup(brokers = 5, replicationFactor = 5, minIsr = 1)
    void shouldStayLeaderlessWhileTheOnlyIsrMemberIsDead(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.isolate(a);
        scenario.commit(3);
        assertEquals(1, scenario.record().isr().size());
        scenario.kill(a);
        scenario.heal(a);
        int epoch = scenario.record().leaderEpoch();
        scenario.runFor(15 * SECOND_NS);
        assertEquals(epoch, scenario.record().leaderEpoch());
        scenario.start(a);
        scenario.awaitLeader(a);
        scenario.commit(1);
    }

    // f+1 replicas survive f failures.
    @Test
    @Setup(minIsr = 1)
    void shouldKeepAllRecordsWhenTwoSuccessiveLeadersDie(Scenario scenario) {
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
    }

    // The page caches survive, so nothing is lost.
    @Test
    void shouldKeepAllRecordsWhenAllBrokersAreKilledAtOnce(Scenario scenario) {
        scenario.commit(10);
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.runFor(10 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::start);
        scenario.commit(1);
        assertEquals(11, scenario.model().committedEnd());
    }

    // The records have not been flushed.
    @Test
    @Setup(replicationFactor = 1, minIsr = 1)
    void shouldKeepAllRecordsWhenTheOnlyReplicaIsKilled(Scenario scenario) {
        SimBroker only = scenario.leader();
        scenario.commit(10);
        scenario.kill(only);
        scenario.runFor(5 * SECOND_NS);
        scenario.start(only);
        scenario.commit(1);
        assertEquals(11, scenario.model().committedEnd());
    }

    // With the STOP policy there are no appends and no elections.
    @Test
    @Setup(continuesAcksAll = false)
    void shouldRejectAppendsDuringACoordinationOutage(Scenario scenario) {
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
        scenario.cluster.brokers().forEach(scenario::healCoordination);
    }

    // F05: a follower's directory is restored from an older copy. Nothing in it shows its age, yet the follower must
    // catch up before it leads.
    @Test
    @Setup(minIsr = 1)
    void shouldNotElectARestoredDirectoryBeforeItCatchesUp(Scenario scenario) {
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
        SeenBroker process = requireNonNull(scenario.cluster.oracle().lastIncarnation(follower.id));
        assertEquals(process.incarnation(), process.intactSince());
        scenario.end();
        assertEquals(8, scenario.model().committedEnd());
    }

    // L-11: the leader pauses and its connections break. Silence is no evidence of death.
    @Test
    void shouldKeepALeaderThatPausesWithinItsSession(Scenario scenario) {
        scenario.commit(3);
        SimBroker a = scenario.leader();
        int epoch = scenario.record().leaderEpoch();
        long sessionNs = scenario.cluster.world().parameters().sessionTtl().toNanos();
        scenario.process(a).pause(sessionNs * 2 / 3);
        scenario.cutFromCoordination(a);
        for (SimBroker other : List.of(scenario.replica(0, a), scenario.replica(1, a))) {
            assertTrue(scenario.cluster.network().reset(a.machine.host, other.machine.host) > 0);
        }
        Sent sent = scenario.send(1)[0];
        scenario.runFor(sessionNs * 2 / 3);
        assertEquals(Outcome.PENDING, sent.outcome);
        scenario.healCoordination(a);
        scenario.await("it is acknowledged", () -> sent.outcome == Outcome.OK);
        scenario.runFor(2 * sessionNs);
        assertEquals(epoch, scenario.record().leaderEpoch());
    }
}
