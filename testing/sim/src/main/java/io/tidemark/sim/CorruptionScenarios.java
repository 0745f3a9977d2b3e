package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertNotEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import java.util.List;
import java.util.Objects;

/** Silent disk corruption: corrupt data is never served, and the replica is repaired (D-04, L-15). */
final class CorruptionScenarios {
    /** The position in a batch of a byte of its base offset, whose lowest bit is worth 256. */
    static final int OFFSET_BYTE = 6;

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

    // ST-34: a consumer fetches a corrupt batch from the leader.
    void shouldFailOverWhenAConsumerFetchesACorruptBatch(Scenario scenario) {
        SimBroker leader = scenario.leader();
        scenario.commit(30);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 30);
        scenario.corrupt(leader, 10);
        assertTrue(scenario.client.seekBack(0, 10));
        boolean hasMoved = scenario.cluster.await(
                2 * SECOND_NS, () -> scenario.record().leader().broker() != leader.id);
        Scenario.demand("L-02", hasMoved, "a failover that does not wait for the scrubber");
        scenario.awaitOtherLeader(leader);
        scenario.awaitInSync(leader, true);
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

    // every broker loses one log, each of another partition.
    @Setup(partitions = 3)
    void shouldElectIntactReplicasOfBrokersThatHaveLostOtherLogs(Scenario scenario) {
        scenario.commit(30);
        scenario.runFor(120 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::kill);
        int partition = 0;
        for (SimBroker broker : scenario.cluster.brokers()) {
            scenario.deleteLog(broker, partition++);
        }
        scenario.cluster.brokers().forEach(scenario::restart);
        scenario.commit(30);
    }

    // I-12, D-13: a killed broker's log is deleted before it restarts. It is still listed when the leader dies. The
    // other partition keeps the directory from looking emptied.
    @Setup(partitions = 2)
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
        scenario.deleteLog(b, 0);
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

    // L-04: no follower can copy past the corrupt batch, and only the leader has the records after it.
    @Setup(minIsr = 1)
    void shouldLoseOnlyTheCorruptBatchOfTheOnlyCopy(Scenario scenario) {
        SimBroker leader = scenario.leader();
        List<SimBroker> followers = List.of(scenario.replica(0, leader), scenario.replica(1, leader));
        scenario.commit(2);
        followers.forEach(scenario::kill);
        followers.forEach(follower -> scenario.awaitInSync(follower, false));
        closeSegment(scenario, leader);
        scenario.runFor(120 * SECOND_NS);
        long end = scenario.log(leader).end();
        scenario.corrupt(leader, 10);
        followers.forEach(scenario::restart);
        scenario.runFor(10 * SECOND_NS);
        followers.forEach(follower -> assertTrue(scenario.log(follower).end() <= 10));

        scenario.log(leader).mayBeSalvaged = true;
        assertTrue(scenario.nemesis.repairLastCopies());
        scenario.runFor(10 * SECOND_NS);
        Scenario.demand("I-17", scenario.log(leader).role.equals("NONE"), "the partition waits for consent");
        scenario.await("a reply", scenario.client.client().electUnclean(SimClient.TOPIC)::isDone);
        assertTrue(scenario.client.seekBack(0, 0));
        scenario.end();
        followers.forEach(follower -> assertEquals(end, scenario.log(follower).end()));
    }

    // L-04: two replicas have bit rot in different segments, and a reassignment removes the intact one. The first
    // to find its corruption cannot copy past that of the other, but has kept its own log.
    @Setup(minIsr = 1)
    void shouldLoseNothingIfAStrayLogHasTheCorruptSegment(Scenario scenario) {
        SimBroker first = scenario.leader();
        SimBroker last = scenario.replica(0, first);
        while (last.closedOffset(0, 1) <= 0) {
            scenario.appendAtLeader(100);
        }
        scenario.commit(1);
        long end = scenario.model().committedEnd();
        scenario.await("all is read", () -> scenario.client.positionOf(0) == end);
        List<Integer> both = List.of(first.id, last.id);
        var unused = scenario.client.client().reassign(SimClient.TOPIC, 0, both);
        scenario.await("the move", () -> scenario.record().assignment().equals(both));
        long corrupt = last.closedOffset(0, 1);
        scenario.corrupt(first, 0);
        scenario.stepUntil("the failover", () -> scenario.leader() == last && !scenario.isInSync(first));
        scenario.corrupt(last, corrupt);
        scenario.runFor(10 * SECOND_NS);
        assertTrue(scenario.log(first).end() <= corrupt);

        scenario.end();
        assertTrue(scenario.hasReached("corrupt segment replaced by a copy"));
        assertEquals(-1, scenario.record().lossEpoch());
        assertEquals(end, scenario.log(first).end());
    }

    /** Commits until the replica has a sealed segment. */
    static void closeSegment(Scenario scenario, SimBroker replica) {
        while (LogProbe.segments(log(scenario, replica), 0).segmentCount() < 2) {
            scenario.appendAtLeader(100);
        }
        scenario.commit(1);
    }

    static Log log(Scenario scenario, SimBroker broker) {
        return Objects.requireNonNull(scenario.log(broker).log);
    }
}
