package io.tidemark.sim;

import static io.tidemark.sim.SimStory.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogProbe;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Bytes on a disk change by themselves: nobody is served with them, and the replica gets good ones (D-04, L-15). */
class SimDamageStoryTest {
    // ST-34, R=3, minIsr=2: a reader asks the leader for a damaged batch.
    @Test
    void shouldHaveAnotherLeadWhenAReaderNeedsADamagedBatch() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker leader = story.leader();
            story.commit(30);
            story.await("all is read", () -> story.client.positionOf(0) == 30);
            story.damage(leader, 10);
            assertTrue(story.client.seekBack(0, 10));
            story.awaitOtherLeader(leader);
            story.awaitInSync(leader, true);
            story.end();
        }
    }

    // ST-34, R=3, minIsr=2: an empty follower needs a batch that is damaged at its leader.
    @Test
    void shouldHaveAnotherLeadWhenAFollowerNeedsADamagedBatch() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker leader = story.leader();
            SimBroker follower = story.replica(0, leader);
            story.commit(30);
            story.damage(leader, 10);
            story.replaceDisk(follower);
            story.awaitOtherLeader(leader);
            story.awaitInSync(leader, true);
            story.awaitInSync(follower, true);
            story.end();
        }
    }

    // ST-34, R=3, minIsr=2: what was forced is found damaged when the log is opened after a crash.
    @Test
    void shouldFetchALogAgainThatIsFoundDamagedWhenItIsOpened() {
        try (SimStory story = SimStory.forced(3, 3, 2)) {
            SimBroker follower = story.replica(0, story.leader());
            story.commit(30);
            story.runFor(120 * SECOND_NS);
            story.kill(follower);
            story.damage(follower, 10);
            story.restart(follower);
            story.awaitInSync(follower, true);
            assertEquals(30, story.log(follower).end());
            story.end();
        }
    }

    // D-03, R=3, minIsr=2: nobody reads what is damaged at a follower; it is found all the same, and fetched again.
    @Test
    void shouldFindDamageThatNobodyReads() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker follower = story.replica(0, story.leader());
            Log before = log(story, follower);
            closeSegment(story, follower);
            story.damage(follower, 10);
            story.await("the end of its role", () -> story.log(follower).role.equals("NONE"));
            story.commit(1);
            story.await("a new log", () -> !before.equals(story.log(follower).log));
            story.awaitInSync(follower, true);
            story.end();
        }
    }

    // D-04, R=3, minIsr=1, FSYNCED: the last copy that surely has everything is damaged. Nobody takes its place until
    // an operator wants that; its broker runs on, and its log is fetched anew.
    @Test
    void shouldReplaceADamagedLeaderWithoutOthersInSyncOnlyForAnOperator() {
        try (SimStory story = SimStory.forced(3, 3, 1)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            story.commit(30);
            story.runFor(120 * SECOND_NS);
            story.kill(b);
            story.kill(c);
            story.awaitInSync(b, false);
            story.awaitInSync(c, false);
            story.kill(a);
            story.damage(a, 10);
            story.restart(a);
            story.start(b);
            story.start(c);
            story.runFor(30 * SECOND_NS);
            assertEquals(a.id, story.record().leader().broker());

            var unused = story.client.client().electUnclean(SimClient.TOPIC);
            story.awaitOtherLeader(a);
            story.awaitInSync(a, true);
            assertEquals(30, story.log(a).end());
            story.end();
        }
    }

    // D-04, R-02, R=3, minIsr=2: one of four logs of a broker is found damaged; the broker keeps its part in the
    // others.
    @Test
    void shouldGiveUpNoOtherLogThanTheDamagedOne() {
        try (SimStory story = SimStory.spread(3, 4, 3, 2)) {
            SimBroker follower = story.replica(0, story.leader());
            closeSegment(story, follower);
            story.damage(follower, 10);
            story.await("the end of its role", () -> story.log(follower).role.equals("NONE"));
            for (int other = 1; other < 4; other++) {
                assertNotEquals("NONE", story.cluster.oracle().mirror(follower.id, other).role);
            }
            story.awaitInSync(follower, true);
            story.end();
        }
    }

    // I-02, R=3, minIsr=2: a broker has come back, and may still be elected by the life before, when its log is found
    // damaged. The log keeps its place until nobody counts on it: an empty one would lead when the leader dies.
    @Test
    void shouldNotReplaceADamagedLogWhileItsBrokerMayBeElected() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            closeSegment(story, b);
            story.kill(c);
            story.awaitInSync(c, false);
            story.kill(b);
            story.awaitInSync(b, false);
            story.cut(a, b);
            story.restart(b);
            story.await("a role", () -> story.log(b).role.equals("FOLLOWER"));
            story.damage(b, 10);
            story.await("the end of its role", () -> story.log(b).role.equals("NONE"));
            story.runFor(10 * SECOND_NS);
            story.kill(a);
            story.runFor(20 * SECOND_NS);
            story.mend(a, b);
            story.restart(a);
            story.awaitInSync(a, true);
            story.end();
        }
    }

    // I-02, K-05, R=3, minIsr=2: a broker has not heard that its leader has taken it into the ISR again when its log is
    // found damaged. What it knows of the record does not count.
    @Test
    void shouldAskTheServiceBeforeItReplacesADamagedLog() {
        try (SimStory story = new SimStory(4, 3, 2)) {
            SimBroker controller = story.awaitFreeController();
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            closeSegment(story, b);
            story.cut(a, b);
            story.appendAtLeader();
            story.awaitInSync(b, false);
            story.runFor(SECOND_NS);
            story.cut(controller, b);
            story.mend(a, b);
            story.awaitInSync(b, true);
            story.kill(c);
            story.awaitInSync(c, false);
            story.damage(b, 10);
            story.await("the end of its role", () -> story.log(b).role.equals("NONE"));
            story.cut(a, b);
            story.runFor(5 * SECOND_NS);
            story.kill(a);
            story.mend(controller, b);
            story.runFor(20 * SECOND_NS);
            story.mend(a, b);
            story.restart(a);
            story.end();
        }
    }

    // I-02, I-15, R=3, minIsr=1: the leader has written that a follower is in sync again. The write is still on its way
    // when the follower's log is found damaged, and comes when an empty one would have taken its place.
    @Test
    void shouldNotCountOnALogThatWasReplacedSince() {
        try (SimStory story = new SimStory(3, 3, 1)) {
            story.leadBesideTheController();
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            closeSegment(story, b);
            story.cut(a, b);
            story.appendAtLeader();
            story.awaitInSync(b, false);
            story.kill(c);
            story.awaitInSync(c, false);
            SimCoordination writes = story.life(a).coordination;
            writes.holdRecords();
            story.mend(a, b);
            story.await("a write that names the follower", () -> writes.heldCommits() > 0);
            story.damage(b, 10);
            story.await("the end of its role", () -> story.log(b).role.equals("NONE"));
            story.cut(a, b);
            story.runFor(10 * SECOND_NS);
            writes.releaseCommits();
            story.runFor(SECOND_NS);
            story.kill(a);
            story.runFor(20 * SECOND_NS);
            story.mend(a, b);
            story.restart(a);
            story.end();
        }
    }

    // I-12, D-13, R=3, minIsr=2: a broker was killed, and somebody deletes its log before it starts again. The record
    // still counts on what it had when the leader dies.
    @Test
    void shouldNotElectABrokerWhoseLogSomebodyHasDeleted() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            story.commit(30);
            // Until the disk has noted that the log has records; one that has none cannot be missed.
            story.runFor(120 * SECOND_NS);
            story.kill(c);
            story.awaitInSync(c, false);
            story.kill(b);
            story.awaitInSync(b, false);
            story.deleteLog(b);
            story.cut(a, b);
            story.restart(b);
            story.kill(a);
            story.runFor(20 * SECOND_NS);
            story.mend(a, b);
            story.restart(a);
            story.awaitLeader(a);
            story.end();
        }
    }

    // D-08, R=3, minIsr=2: the leader has answered a follower whose log was damaged meanwhile. The answer comes when an
    // empty log has taken its place, and asks from the beginning.
    @Test
    void shouldTakeNoAnswerThatWasMeantForTheDamagedLog() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            // Who is controller tells the follower of the records that the leader writes.
            story.leadBesideTheController();
            SimBroker leader = story.leader();
            SimBroker follower = story.replica(0, leader);
            Log before = log(story, follower);
            closeSegment(story, follower);
            story.damage(follower, 10);
            story.stepUntil(
                    "the end of its role", () -> story.log(follower).role.equals("NONE"));
            // The leader does not hear that nobody follows any more, and answers what was asked before.
            story.cut(leader, follower);
            story.appendAtLeader();
            story.stepUntil(
                    "an empty log",
                    () -> !before.equals(story.log(follower).log)
                            && story.log(follower).role.equals("FOLLOWER"));
            story.runFor(SECOND_NS / 10);
            story.mend(leader, follower);
            story.awaitInSync(follower, true);
            story.end();
        }
    }

    /** Commits so much that a replica has a closed segment, which is all that damage is looked for in. */
    private static void closeSegment(SimStory story, SimBroker replica) {
        while (LogProbe.segments(log(story, replica), 0).size() < 2) {
            story.appendAtLeader(100);
        }
        story.commit(1);
    }

    private static Log log(SimStory story, SimBroker broker) {
        return Objects.requireNonNull(story.log(broker).log);
    }
}
