package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertNotEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import java.util.Objects;

/** Bytes on a disk change by themselves: nobody is served with them, and the replica gets good ones (D-04, L-15). */
final class CorruptionScenarios {
    // ST-34, R=3, minIsr=2: a reader asks the leader for a damaged batch.
    void shouldHaveAnotherLeadWhenAReaderNeedsACorruptBatch() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker leader = scenario.leader();
            scenario.commit(30);
            scenario.await("all is read", () -> scenario.client.positionOf(0) == 30);
            scenario.corruption(leader, 10);
            assertTrue(scenario.client.seekBack(0, 10));
            scenario.awaitOtherLeader(leader);
            scenario.awaitInSync(leader, true);
            scenario.end();
        }
    }

    // ST-34, R=3, minIsr=2: an empty follower needs a batch that is damaged at its leader.
    void shouldHaveAnotherLeadWhenAFollowerNeedsACorruptBatch() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            scenario.commit(30);
            scenario.corruption(leader, 10);
            scenario.replaceDisk(follower);
            scenario.awaitOtherLeader(leader);
            scenario.awaitInSync(leader, true);
            scenario.awaitInSync(follower, true);
            scenario.end();
        }
    }

    // ST-34, R=3, minIsr=2: what was forced is found damaged when the log is opened after a crash.
    void shouldFetchALogAgainThatIsFoundCorruptWhenItIsOpened() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker follower = scenario.replica(0, scenario.leader());
            scenario.commit(30);
            scenario.runFor(120 * SECOND_NS);
            scenario.kill(follower);
            scenario.corruption(follower, 10);
            scenario.restart(follower);
            scenario.awaitInSync(follower, true);
            assertEquals(30, scenario.log(follower).end());
            scenario.end();
        }
    }

    // D-03, R=3, minIsr=2: nobody reads what is damaged at a follower; it is found all the same, and fetched again.
    void shouldFindDamageThatNobodyReads() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker follower = scenario.replica(0, scenario.leader());
            Log before = log(scenario, follower);
            closeSegment(scenario, follower);
            scenario.corruption(follower, 10);
            scenario.await(
                    "the end of its role", () -> scenario.log(follower).role.equals("NONE"));
            scenario.commit(1);
            scenario.await("a new log", () -> !before.equals(scenario.log(follower).log));
            scenario.awaitInSync(follower, true);
            scenario.end();
        }
    }

    // D-04, R=3, minIsr=1, FSYNCED: the last copy that surely has everything is damaged. Nobody takes its place until
    // an operator wants that; its broker runs on, and its log is fetched anew.
    void shouldReplaceACorruptLeaderWithoutOthersInSyncOnlyForAnOperator() {
        try (Scenario scenario = Scenario.forced(3, 3, 1)) {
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
            scenario.corruption(a, 10);
            scenario.restart(a);
            scenario.start(b);
            scenario.start(c);
            scenario.runFor(30 * SECOND_NS);
            assertEquals(a.id, scenario.record().leader().broker());

            var unused = scenario.client.client().electUnclean(SimClient.TOPIC);
            scenario.awaitOtherLeader(a);
            scenario.awaitInSync(a, true);
            assertEquals(30, scenario.log(a).end());
            scenario.end();
        }
    }

    // D-04, R-02, R=3, minIsr=2: one of four logs of a broker is found damaged; the broker keeps its part in the
    // others.
    void shouldGiveUpNoOtherLogThanTheCorruptOne() {
        try (Scenario scenario = Scenario.spread(3, 4, 3, 2)) {
            SimBroker follower = scenario.replica(0, scenario.leader());
            closeSegment(scenario, follower);
            scenario.corruption(follower, 10);
            scenario.await(
                    "the end of its role", () -> scenario.log(follower).role.equals("NONE"));
            for (int other = 1; other < 4; other++) {
                assertNotEquals("NONE", scenario.cluster.oracle().mirror(follower.id, other).role);
            }
            scenario.awaitInSync(follower, true);
            scenario.end();
        }
    }

    // I-02, R=3, minIsr=2: a broker has come back, and may still be elected by the life before, when its log is found
    // damaged. The log keeps its place until nobody counts on it: an empty one would lead when the leader dies.
    void shouldNotReplaceACorruptLogWhileItsBrokerMayBeElected() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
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
            scenario.corruption(b, 10);
            scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
            scenario.runFor(10 * SECOND_NS);
            scenario.kill(a);
            scenario.runFor(20 * SECOND_NS);
            scenario.mend(a, b);
            scenario.restart(a);
            scenario.awaitInSync(a, true);
            scenario.end();
        }
    }

    // I-02, K-05, R=3, minIsr=2: a broker has not heard that its leader has taken it into the ISR again when its log is
    // found damaged. What it knows of the record does not count.
    void shouldAskTheServiceBeforeItReplacesACorruptLog() {
        try (Scenario scenario = new Scenario(4, 3, 2)) {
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
            scenario.mend(a, b);
            scenario.awaitInSync(b, true);
            scenario.kill(c);
            scenario.awaitInSync(c, false);
            scenario.corruption(b, 10);
            scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
            scenario.cut(a, b);
            scenario.runFor(5 * SECOND_NS);
            scenario.kill(a);
            scenario.mend(controller, b);
            scenario.runFor(20 * SECOND_NS);
            scenario.mend(a, b);
            scenario.restart(a);
            scenario.end();
        }
    }

    // I-02, I-15, R=3, minIsr=1: the leader has written that a follower is in sync again. The write is still on its way
    // when the follower's log is found damaged, and comes when an empty one would have taken its place.
    void shouldNotCountOnALogThatWasReplacedSince() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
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
            SimCoordination writes = scenario.life(a).coordination;
            writes.holdRecords();
            scenario.mend(a, b);
            scenario.await("a write that names the follower", () -> writes.heldCommits() > 0);
            scenario.corruption(b, 10);
            scenario.await("the end of its role", () -> scenario.log(b).role.equals("NONE"));
            scenario.cut(a, b);
            scenario.runFor(10 * SECOND_NS);
            writes.releaseCommits();
            scenario.runFor(SECOND_NS);
            scenario.kill(a);
            scenario.runFor(20 * SECOND_NS);
            scenario.mend(a, b);
            scenario.restart(a);
            scenario.end();
        }
    }

    // I-12, D-13, R=3, minIsr=2: a broker was killed, and somebody deletes its log before it starts again. The record
    // still counts on what it had when the leader dies.
    void shouldNotElectABrokerWhoseLogSomebodyHasDeleted() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.commit(30);
            // Until the disk has noted that the log has records; one that has none cannot be missed.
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
            scenario.mend(a, b);
            scenario.restart(a);
            scenario.awaitLeader(a);
            scenario.end();
        }
    }

    // D-08, R=3, minIsr=2: the leader has answered a follower whose log was damaged meanwhile. The answer comes when an
    // empty log has taken its place, and asks from the beginning.
    void shouldTakeNoAnswerThatWasMeantForTheCorruptLog() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            // Who is controller tells the follower of the records that the leader writes.
            scenario.leadBesideTheController();
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            Log before = log(scenario, follower);
            closeSegment(scenario, follower);
            scenario.corruption(follower, 10);
            scenario.stepUntil(
                    "the end of its role", () -> scenario.log(follower).role.equals("NONE"));
            // The leader does not hear that nobody follows any more, and answers what was asked before.
            scenario.cut(leader, follower);
            scenario.appendAtLeader();
            scenario.stepUntil(
                    "an empty log",
                    () -> !before.equals(scenario.log(follower).log)
                            && scenario.log(follower).role.equals("FOLLOWER"));
            scenario.runFor(SECOND_NS / 10);
            scenario.mend(leader, follower);
            scenario.awaitInSync(follower, true);
            scenario.end();
        }
    }

    /** Commits so much that a replica has a closed segment, which is all that damage is looked for in. */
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
