package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertNotEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import java.util.Objects;

/** Silent disk corruption: corrupt data is never served, and the replica is repaired (D-04, L-15). */
final class CorruptionScenarios {
    /** The position in a batch of a byte of its base offset, whose lowest bit is worth 256. */
    private static final int OFFSET_BYTE = 6;

    // D-03: the checksum does not cover the base offset, which changes on the way to a follower.
    void shouldNotStoreABatchWhoseBaseOffsetChangedInTransit(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        scenario.commit(2);
        scenario.cluster.network().changeBit(leader.machine.host, follower.machine.host, OFFSET_BYTE);
        scenario.commit(2);
        scenario.awaitInSync(follower, true);
        assertEquals(4, scenario.log(follower).end());
    }

    // D-03: the same on the way to a consumer.
    void shouldNotDeliverABatchWhoseBaseOffsetChangedInTransit(Scenario scenario) {
        scenario.commit(30);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 30);
        scenario.cluster.network().changeBit(scenario.leader().machine.host, scenario.client.machine.host, OFFSET_BYTE);
        assertTrue(scenario.client.seekBack(0, 10));
        scenario.await("all is read again", () -> scenario.client.positionOf(0) == 30);
    }

    // ST-34: a consumer fetches a corrupt batch from the leader.
    void shouldFailOverWhenAConsumerFetchesACorruptBatch(Scenario scenario) {
        SimBroker leader = scenario.leader();
        scenario.commit(30);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 30);
        scenario.corrupt(leader, 10);
        assertTrue(scenario.client.seekBack(0, 10));
        scenario.awaitOtherLeader(leader);
        scenario.awaitInSync(leader, true);
    }

    // ST-34: an empty follower needs a batch that is corrupt on the leader.
    void shouldFailOverWhenAFollowerFetchesACorruptBatch(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        scenario.commit(30);
        scenario.corrupt(leader, 10);
        scenario.replaceDisk(follower);
        scenario.awaitOtherLeader(leader);
        scenario.awaitInSync(leader, true);
        scenario.awaitInSync(follower, true);
    }

    // ST-34: recovery after a crash finds corruption in flushed data.
    @Setup(fsynced = true)
    void shouldRefetchALogWhenRecoveryFindsCorruption(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        scenario.commit(30);
        scenario.runFor(120 * SECOND_NS);
        scenario.kill(follower);
        scenario.corrupt(follower, 10);
        scenario.restart(follower);
        scenario.awaitInSync(follower, true);
        assertEquals(30, scenario.log(follower).end());
    }

    // D-03: the scrubber finds corruption on a follower, which fetches the log again.
    void shouldDetectCorruptionInUnreadData(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        Log before = log(scenario, follower);
        closeSegment(scenario, follower);
        scenario.corrupt(follower, 10);
        scenario.await("the end of its role", () -> scenario.log(follower).role.equals("NONE"));
        scenario.commit(1);
        scenario.await("a new log", () -> !before.equals(scenario.log(follower).log));
        scenario.awaitInSync(follower, true);
    }

    // D-04, FSYNCED: the last complete copy is corrupt. Its broker keeps running, and refetches the log after an
    // operator's unclean election.
    @Setup(minIsr = 1, fsynced = true)
    void shouldRequireAnUncleanElectionWhenTheLastCompleteReplicaIsCorrupt(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(30);
        scenario.runFor(120 * SECOND_NS);
        scenario.kill(b);
        scenario.kill(c);
        scenario.awaitInSync(b, false);
        scenario.awaitInSync(c, false);
        scenario.kill(a);
        scenario.corrupt(a, 10);
        scenario.restart(a);
        scenario.start(b);
        scenario.start(c);
        scenario.runFor(30 * SECOND_NS);
        assertEquals(a.id, scenario.record().leader().broker());

        var unused = scenario.client.client().electUnclean(SimClient.TOPIC);
        scenario.awaitOtherLeader(a);
        scenario.awaitInSync(a, true);
        assertEquals(30, scenario.log(a).end());
    }

    // D-04, R-02: one of a broker's four logs is corrupt.
    @Setup(partitions = 4, lanes = 2)
    void shouldTakeOnlyTheCorruptLogOffline(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        closeSegment(scenario, follower);
        scenario.corrupt(follower, 10);
        scenario.await("the end of its role", () -> scenario.log(follower).role.equals("NONE"));
        for (int other = 1; other < 4; other++) {
            assertNotEquals("NONE", scenario.cluster.oracle().mirror(follower.id, other).role);
        }
        scenario.awaitInSync(follower, true);
    }

    // I-02: a restarted broker is still electable under its previous incarnation. If it replaced its corrupt log now,
    // the empty log could become the leader.
    void shouldNotReplaceACorruptLogWhileItsBrokerMayBeElected(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        closeSegment(scenario, b);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        scenario.kill(b);
        scenario.awaitInSync(b, false);
        scenario.cut(a, b);
        scenario.restart(b);
        scenario.await("a role", () -> scenario.log(b).role.equals("FOLLOWER"));
        scenario.corrupt(b, 10);
        scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
        scenario.runFor(10 * SECOND_NS);
        scenario.kill(a);
        scenario.runFor(20 * SECOND_NS);
        scenario.heal(a, b);
        scenario.restart(a);
        scenario.awaitInSync(a, true);
    }

    // I-02, K-05: the broker's cached partition state does not yet show that it has rejoined the ISR.
    @Setup(brokers = 4)
    void shouldReadThePartitionStateBeforeReplacingACorruptLog(Scenario scenario) {
        SimBroker controller = scenario.awaitFreeController();
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        closeSegment(scenario, b);
        scenario.cut(a, b);
        scenario.appendAtLeader();
        scenario.awaitInSync(b, false);
        scenario.runFor(SECOND_NS);
        scenario.cut(controller, b);
        scenario.heal(a, b);
        scenario.awaitInSync(b, true);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        scenario.corrupt(b, 10);
        scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
        scenario.cut(a, b);
        scenario.runFor(5 * SECOND_NS);
        scenario.kill(a);
        scenario.heal(controller, b);
        scenario.runFor(20 * SECOND_NS);
        scenario.heal(a, b);
        scenario.restart(a);
    }

    // I-02, I-15: a write that adds the follower to the ISR is in flight when its log is found corrupt, and arrives
    // after the log could have been replaced.
    @Setup(minIsr = 1)
    void shouldNotCountAReplacedLogAfterADelayedIsrJoin(Scenario scenario) {
        scenario.leadBesideTheController();
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        closeSegment(scenario, b);
        scenario.cut(a, b);
        scenario.appendAtLeader();
        scenario.awaitInSync(b, false);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        SimCoordination writes = scenario.process(a).coordination;
        writes.holdRecords();
        scenario.heal(a, b);
        scenario.await("a write that names the follower", () -> writes.heldCommits() > 0);
        scenario.corrupt(b, 10);
        scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
        scenario.cut(a, b);
        scenario.runFor(10 * SECOND_NS);
        writes.releaseCommits();
        scenario.runFor(SECOND_NS);
        scenario.kill(a);
        scenario.runFor(20 * SECOND_NS);
        scenario.heal(a, b);
        scenario.restart(a);
    }

    // I-12, D-13: a killed broker's log is deleted before it restarts. It is still listed when the leader dies.
    void shouldNotElectABrokerWhoseLogWasDeleted(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(30);
        // Wait until a checkpoint shows that the log has records. The loss of an empty log is not detected.
        scenario.runFor(120 * SECOND_NS);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        scenario.kill(b);
        scenario.awaitInSync(b, false);
        scenario.deleteLog(b);
        scenario.cut(a, b);
        scenario.restart(b);
        scenario.kill(a);
        scenario.runFor(20 * SECOND_NS);
        scenario.heal(a, b);
        scenario.restart(a);
        scenario.awaitLeader(a);
    }

    // D-08: a fetch reply for the corrupt log arrives after an empty log has replaced it.
    void shouldIgnoreAFetchReplyForAReplacedLog(Scenario scenario) {
        // The controller must still be able to send partition states to the follower.
        scenario.leadBesideTheController();
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        Log before = log(scenario, follower);
        closeSegment(scenario, follower);
        scenario.corrupt(follower, 10);
        scenario.stepUntil(
                "the end of its role", () -> scenario.log(follower).role.equals("NONE"));
        // The leader does not notice that the follower has stopped, and replies to its last fetch.
        scenario.cut(leader, follower);
        scenario.appendAtLeader();
        scenario.stepUntil(
                "an empty log",
                () -> !before.equals(scenario.log(follower).log)
                        && scenario.log(follower).role.equals("FOLLOWER"));
        scenario.runFor(SECOND_NS / 10);
        scenario.heal(leader, follower);
        scenario.awaitInSync(follower, true);
    }

    /** Commits until the replica has a sealed segment, because only those are scrubbed. */
    private static void closeSegment(Scenario scenario, SimBroker replica) {
        while (LogProbe.segments(log(scenario, replica), 0).segmentCount() < 2) {
            scenario.appendAtLeader(100);
        }
        scenario.commit(1);
    }

    private static Log log(Scenario scenario, SimBroker broker) {
        return Objects.requireNonNull(scenario.log(broker).log);
    }
}
