package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import java.util.Arrays;

/** What belongs to a term that is over: tails that are cut, fetches that count no more, leaders that come back. */
final class EpochScenarios {
    // RP-06, R=3, minIsr=1: F misses an epoch, has a tail of the one before, and then its old leader leads again.
    void shouldCutTheTailAlsoWhenTheLeaderIsTheSameAgain() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker f = scenario.replica(0, a, b);
            scenario.commit(2);
            scenario.cut(a, b);
            scenario.appendAtLeader();
            scenario.await("F has the tail", () -> scenario.log(f).end() == 3);
            scenario.isolate(f);
            scenario.kill(a);
            scenario.awaitLeader(b);
            scenario.commit(4);
            scenario.mend(a, b);
            scenario.start(a);
            scenario.awaitInSync(a, true);
            scenario.kill(b);
            scenario.awaitLeader(a);
            scenario.mend(f);
            scenario.await(
                    "F follows A again",
                    () -> scenario.log(f).epoch == scenario.record().leaderEpoch());
            scenario.end();
            assertEquals(scenario.model().committedEnd(), scenario.log(f).end());
        }
    }

    // RP-24, R=3, minIsr=2: the leader stands still with records under way, and goes on when another one leads.
    void shouldAcknowledgeNothingOfAnEpochThatIsOver() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.send(20);
            scenario.runFor(300_000);
            SimBroker.BrokerProcess life = scenario.life(a);
            life.pause(8 * SECOND_NS);
            scenario.cutFromCoordination(a);
            scenario.awaitOtherLeader(a);
            scenario.commit(5);
            scenario.mendCoordination(a);
            life.resume();
            scenario.runFor(SECOND_NS);
            scenario.commit(1);
            scenario.end();
        }
    }

    // RP-26, R=3, minIsr=2: the leader's machine loses power and its tail, and is back before its session ends.
    void shouldNotLetALeaderGoOnThatHasLostItsTail() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            int epoch = scenario.record().leaderEpoch();
            scenario.commit(10);
            scenario.powerOff(a);
            scenario.start(a);

            scenario.awaitOtherLeader(a);
            assertTrue(scenario.record().leaderEpoch() > epoch);
            scenario.commit(1);
            scenario.awaitInSync(a, true);
            scenario.end();
        }
    }

    // KIP-903, R=3, minIsr=2: B starts again, and its leader cannot write that yet: what B fetches is not its old
    // self's.
    void shouldNotCountTheFetchesOfALaterProcess() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.commit(3);
            scenario.isolate(c);
            scenario.commit(1);
            SimCoordination way = scenario.life(a).coordination;
            way.holdCommits();
            scenario.kill(b);
            scenario.restart(b);
            Sent sent = scenario.send(1)[0];
            scenario.await("B has it", () -> scenario.log(b).end() == 5);
            scenario.runFor(SECOND_NS);
            Scenario.demand("I-08", sent.outcome == Outcome.PENDING, "it is not committed: " + sent);
            way.releaseCommits();
            scenario.end();
        }
    }

    // KIP-320, R=3, minIsr=1: F, with a tail of its own, asks its old leader in the old epoch; that one leads again.
    void shouldNotCountAFetchOfAnEpochThatIsOver() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker f = scenario.replica(0, a, b);
            scenario.commit(2);
            scenario.cut(a, b);
            scenario.appendAtLeader();
            scenario.await("F has the tail", () -> scenario.log(f).end() == 3);
            scenario.isolate(f);
            scenario.kill(a);
            scenario.awaitLeader(b);
            scenario.commit(1);
            scenario.mend(a, b);
            scenario.start(a);
            scenario.awaitInSync(a, true);
            scenario.kill(b);
            scenario.awaitLeader(a);
            scenario.mend(f, a);
            scenario.runFor(SECOND_NS);
            scenario.end();
        }
    }

    // KIP-279, R=3, minIsr=1: two leaders in a row leave a tail that the third one lacks, and the second one has both.
    void shouldCutTheTailsThatTwoLeadersInARowLeft() {
        try (Scenario scenario = new Scenario(3, 3, 1)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.commit(2);
            scenario.cut(a, c);
            scenario.appendAtLeader();
            scenario.await("B has the tail", () -> scenario.log(b).end() == 3);
            scenario.kill(a);
            scenario.stepUntil("B leads", () -> scenario.log(b).role.equals("LEADER"));
            scenario.cut(b, c);
            scenario.appendAtLeader();
            scenario.kill(b);
            scenario.awaitLeader(c);
            scenario.commit(2);
            scenario.mend(b, c);
            scenario.restart(b);
            scenario.end();
            assertTrue(scenario.cluster.oracle().sometimes().counts().containsKey(Sometimes.TWO_EPOCHS_CUT));
        }
    }

    // KIP-279, R=3, minIsr=2: F led twice, and between that B did; each left a tail that the other one lacks. F finds
    // where their logs part in two rounds, and may not believe B's high watermark before.
    void shouldCutTailsOfSeveralEpochsInRounds() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker f = scenario.leader();
            SimBroker b = scenario.replica(0, f);
            SimBroker c = scenario.replica(0, f, b);
            scenario.commit(2);
            scenario.kill(c);
            scenario.awaitInSync(c, false);
            scenario.cut(f, b);
            scenario.appendAtLeader();
            scenario.appendAtLeader();
            scenario.kill(f);
            scenario.awaitLeader(b);
            scenario.appendAtLeader();
            scenario.kill(b);
            scenario.restart(f);
            scenario.awaitLeader(f);
            scenario.appendAtLeader();
            scenario.kill(f);
            scenario.restart(b);
            scenario.awaitLeader(b);
            scenario.restart(c);
            scenario.commit(3);
            scenario.mend(f, b);
            scenario.restart(f);
            scenario.awaitInSync(f, true);
            scenario.end();
        }
    }

    // KIP-320, R=3, minIsr=1: one process leads twice; F, with a tail of the first time, has not heard of the second.
    void shouldNotCountAFetchOfTheEpochInWhichTheSameProcessLedBefore() {
        try (Scenario scenario = new Scenario(5, 3, 1)) {
            SimBroker controller = scenario.awaitFreeController();
            // Until this commit, the partition state may still name a leader that was just restarted.
            scenario.commit(2);
            scenario.await("all are in sync", () -> scenario.record().isr().size() == 3);
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker f = scenario.replica(1, a);
            scenario.cluster.network().slowDown(a.machine.host, b.machine.host, 10_000_000);
            scenario.appendAtLeader();
            scenario.await("F has the tail", () -> scenario.log(f).end() == 3);
            scenario.isolate(f);
            scenario.life(f).coordination.holdReads();
            scenario.rejectByAll(a);
            scenario.cluster.network().speedUp(a.machine.host, b.machine.host);
            scenario.awaitLeader(b);
            assertEquals(2, scenario.log(b).end());
            scenario.commit(1);
            scenario.acceptByAll(a);
            scenario.awaitInSync(a, true);
            scenario.kill(b);
            scenario.awaitLeader(a);
            assertEquals(controller, scenario.controller());
            assertFalse(scenario.isInSync(f));
            scenario.mend(f, a);
            scenario.runFor(3 * SECOND_NS);
            assertFalse(scenario.isInSync(f));
            scenario.life(f).coordination.releaseReads();
            scenario.end();
        }
    }

    // D-12, R=3, minIsr=2: a leader that was cut off takes the end off its log while somebody still looks at it, and
    // follows. What was leased stays what it was.
    void shouldKeepWhatIsLookedAtWhenALogIsTruncated() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            LogSlice leased = new LogSlice();
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.isolate(a);
            scenario.appendAtLeader(5);
            Log log = a.replicas().get(0).log();
            assertTrue(log.read(0, 1 << 20, Long.MAX_VALUE, leased));
            assertTrue(leased.nextOffset() > 3);
            byte[] before = bytesOf(leased);
            scenario.cutFromCoordination(a);
            scenario.awaitOtherLeader(a);
            scenario.commit(3);
            scenario.mendCoordination(a);
            scenario.mend(a);
            scenario.awaitInSync(a, true);
            scenario.runFor(2 * Scenario.SECOND_NS);
            Scenario.demand("D-12", Arrays.equals(before, bytesOf(leased)), "what is leased stays");
            leased.close();
            scenario.end();
        }
    }

    private static byte[] bytesOf(LogSlice slice) {
        byte[] bytes = new byte[slice.length()];
        slice.byteBuffer().get(bytes);
        return bytes;
    }
}
