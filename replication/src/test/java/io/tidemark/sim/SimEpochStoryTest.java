package io.tidemark.sim;

import static io.tidemark.sim.SimStory.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** What belongs to a term that is over: tails that are cut, fetches that count no more, leaders that come back. */
class SimEpochStoryTest {
    // RP-06, R=3, minIsr=1: F misses an epoch, has a tail of the one before, and then its old leader leads again.
    @Test
    void shouldCutTheTailAlsoWhenTheLeaderIsTheSameAgain() {
        try (SimStory story = new SimStory(3, 3, 1)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker f = story.replica(0, a, b);
            story.commit(2);
            story.cut(a, b);
            story.appendAtLeader();
            story.await("F has the tail", () -> story.log(f).end() == 3);
            story.isolate(f);
            story.kill(a);
            story.awaitLeader(b);
            story.commit(4);
            story.mend(a, b);
            story.start(a);
            story.awaitInSync(a, true);
            story.kill(b);
            story.awaitLeader(a);
            story.mend(f);
            story.await(
                    "F follows A again",
                    () -> story.log(f).epoch == story.record().leaderEpoch());
            story.end();
            assertEquals(story.truth().committedEnd(), story.log(f).end());
        }
    }

    // RP-24, R=3, minIsr=2: the leader stands still with records under way, and goes on when another one leads.
    @Test
    void shouldAcknowledgeNothingOfAnEpochThatIsOver() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker a = story.leader();
            story.commit(3);
            story.send(20);
            story.runFor(300_000);
            SimBroker.Life life = story.life(a);
            life.pause(8 * SECOND_NS);
            story.cutFromCoordination(a);
            story.awaitOtherLeader(a);
            story.commit(5);
            story.mendCoordination(a);
            life.resume();
            story.runFor(SECOND_NS);
            story.commit(1);
            story.end();
        }
    }

    // RP-26, R=3, minIsr=2: the leader's machine loses power and its tail, and is back before its session ends.
    @Test
    void shouldNotLetALeaderGoOnThatHasLostItsTail() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker a = story.leader();
            int epoch = story.record().leaderEpoch();
            story.commit(10);
            story.powerOff(a);
            story.start(a);

            story.awaitOtherLeader(a);
            assertTrue(story.record().leaderEpoch() > epoch);
            story.commit(1);
            story.awaitInSync(a, true);
            story.end();
        }
    }

    // KIP-903, R=3, minIsr=2: B starts again, and its leader cannot write that yet: what B fetches is not its old
    // self's.
    @Test
    void shouldNotCountTheFetchesOfALaterProcess() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            story.commit(3);
            story.isolate(c);
            story.commit(1);
            SimCoordination way = story.life(a).coordination;
            way.holdCommits();
            story.kill(b);
            story.restart(b);
            Sent sent = story.send(1)[0];
            story.await("B has it", () -> story.log(b).end() == 5);
            story.runFor(SECOND_NS);
            SimStory.demand("I-08", sent.outcome == Outcome.PENDING, "it is not committed: " + sent);
            way.releaseCommits();
            story.end();
        }
    }

    // KIP-320, R=3, minIsr=1: F, with a tail of its own, asks its old leader in the old epoch; that one leads again.
    @Test
    void shouldNotCountAFetchOfAnEpochThatIsOver() {
        try (SimStory story = new SimStory(3, 3, 1)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker f = story.replica(0, a, b);
            story.commit(2);
            story.cut(a, b);
            story.appendAtLeader();
            story.await("F has the tail", () -> story.log(f).end() == 3);
            story.isolate(f);
            story.kill(a);
            story.awaitLeader(b);
            story.commit(1);
            story.mend(a, b);
            story.start(a);
            story.awaitInSync(a, true);
            story.kill(b);
            story.awaitLeader(a);
            story.mend(f, a);
            story.runFor(SECOND_NS);
            story.end();
        }
    }

    // KIP-279, R=3, minIsr=1: two leaders in a row leave a tail that the third one lacks, and the second one has both.
    @Test
    void shouldCutTheTailsThatTwoLeadersInARowLeft() {
        try (SimStory story = new SimStory(3, 3, 1)) {
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker c = story.replica(0, a, b);
            story.commit(2);
            story.cut(a, c);
            story.appendAtLeader();
            story.await("B has the tail", () -> story.log(b).end() == 3);
            story.kill(a);
            story.stepUntil("B leads", () -> story.log(b).role.equals("LEADER"));
            story.cut(b, c);
            story.appendAtLeader();
            story.kill(b);
            story.awaitLeader(c);
            story.commit(2);
            story.mend(b, c);
            story.restart(b);
            story.end();
            assertTrue(story.cluster.oracle().sometimes().counts().containsKey(Sometimes.TWO_EPOCHS_CUT));
        }
    }

    // KIP-279, R=3, minIsr=2: F led twice, and between that B did; each left a tail that the other one lacks. F finds
    // where their logs part in two rounds, and may not believe B's high watermark before.
    @Test
    void shouldCutTailsOfSeveralEpochsInRounds() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            SimBroker f = story.leader();
            SimBroker b = story.replica(0, f);
            SimBroker c = story.replica(0, f, b);
            story.commit(2);
            story.kill(c);
            story.awaitInSync(c, false);
            story.cut(f, b);
            story.appendAtLeader();
            story.appendAtLeader();
            story.kill(f);
            story.awaitLeader(b);
            story.appendAtLeader();
            story.kill(b);
            story.restart(f);
            story.awaitLeader(f);
            story.appendAtLeader();
            story.kill(f);
            story.restart(b);
            story.awaitLeader(b);
            story.restart(c);
            story.commit(3);
            story.mend(f, b);
            story.restart(f);
            story.awaitInSync(f, true);
            story.end();
        }
    }

    // KIP-320, R=3, minIsr=1: one process leads twice; F, with a tail of the first time, has not heard of the second.
    @Test
    void shouldNotCountAFetchOfTheEpochInWhichTheSameProcessLedBefore() {
        try (SimStory story = new SimStory(5, 3, 1)) {
            SimBroker controller = story.awaitFreeController();
            // Until this commit, the partition state may still name a leader that was just restarted.
            story.commit(2);
            story.await("all are in sync", () -> story.record().isr().size() == 3);
            SimBroker a = story.leader();
            SimBroker b = story.replica(0, a);
            SimBroker f = story.replica(1, a);
            story.cluster.network().slowDown(a.machine.host, b.machine.host, 10_000_000);
            story.appendAtLeader();
            story.await("F has the tail", () -> story.log(f).end() == 3);
            story.isolate(f);
            story.life(f).coordination.holdReads();
            story.refuseByAll(a);
            story.cluster.network().speedUp(a.machine.host, b.machine.host);
            story.awaitLeader(b);
            assertEquals(2, story.log(b).end());
            story.commit(1);
            story.acceptByAll(a);
            story.awaitInSync(a, true);
            story.kill(b);
            story.awaitLeader(a);
            assertEquals(controller, story.controller());
            assertFalse(story.isInSync(f));
            story.mend(f, a);
            story.runFor(3 * SECOND_NS);
            assertFalse(story.isInSync(f));
            story.life(f).coordination.releaseReads();
            story.end();
        }
    }

    // D-12, R=3, minIsr=2: a leader that was cut off takes the end off its log while somebody still looks at it, and
    // follows. What was leased stays what it was.
    @Test
    void shouldKeepWhatIsLookedAtWhenALogIsTruncated() {
        try (SimStory story = new SimStory(3, 3, 2)) {
            LogSlice leased = new LogSlice();
            SimBroker a = story.leader();
            story.commit(3);
            story.isolate(a);
            story.appendAtLeader(5);
            Log log = a.replicas().get(0).log();
            assertTrue(log.read(0, 1 << 20, Long.MAX_VALUE, leased));
            assertTrue(leased.nextOffset() > 3);
            byte[] before = bytesOf(leased);
            story.cutFromCoordination(a);
            story.awaitOtherLeader(a);
            story.commit(3);
            story.mendCoordination(a);
            story.mend(a);
            story.awaitInSync(a, true);
            story.runFor(2 * SimStory.SECOND_NS);
            SimStory.demand("D-12", Arrays.equals(before, bytesOf(leased)), "what is leased stays");
            leased.close();
            story.end();
        }
    }

    private static byte[] bytesOf(LogSlice slice) {
        byte[] bytes = new byte[slice.length()];
        slice.byteBuffer().get(bytes);
        return bytes;
    }
}
