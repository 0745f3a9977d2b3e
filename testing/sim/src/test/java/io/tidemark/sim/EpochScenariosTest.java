package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link EpochScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class EpochScenariosTest {
    // RP-06: F has an uncommitted tail and misses an epoch. Then its old leader leads again.
    @Test
    @Setup(minIsr = 1)
    void shouldTruncateWhenTheSameLeaderIsReelected(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker f = scenario.replica(0, a, b);
        scenario.commit(2);
        scenario.cut(a, b);
        scenario.appendAtLeader();
        scenario.awaitLogEnd(f, 3);
        scenario.isolate(f);
        scenario.kill(a);
        scenario.awaitLeader(b);
        scenario.commit(4);
        scenario.heal(a, b);
        scenario.start(a);
        scenario.awaitInSync(a, true);
        scenario.kill(b);
        scenario.awaitLeader(a);
        scenario.heal(f);
        scenario.await(
                "F follows A again",
                () -> scenario.log(f).epoch == scenario.record().leaderEpoch());
        scenario.end();
        assertEquals(scenario.model().committedEnd(), scenario.log(f).end());
    }

    // RP-24: the leader pauses with records in flight, and resumes after it was replaced.
    @Test
    void shouldNotAcknowledgeRecordsOfAStaleEpoch(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.send(20);
        scenario.runFor(300_000);
        SimBroker.BrokerProcess process = scenario.process(a);
        process.pause(8 * SECOND_NS);
        scenario.cutFromCoordination(a);
        scenario.awaitOtherLeader(a);
        scenario.commit(5);
        scenario.healCoordination(a);
        process.resume();
        scenario.runFor(SECOND_NS);
        scenario.commit(1);
    }

    // RP-26: the leader loses its tail in a power failure, and returns before its session expires.
    @Test
    void shouldReplaceALeaderThatLostItsTail(Scenario scenario) {
        SimBroker a = scenario.leader();
        int epoch = scenario.record().leaderEpoch();
        scenario.commit(10);
        scenario.powerOff(a);
        scenario.start(a);

        scenario.awaitOtherLeader(a);
        assertTrue(scenario.record().leaderEpoch() > epoch);
        scenario.commit(1);
        scenario.awaitInSync(a, true);
    }

    // KIP-320: F has a diverged tail and fetches with the old epoch from a leader that was re-elected.
    @Test
    @Setup(minIsr = 1)
    void shouldNotCountAFetchWithAStaleEpoch(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker f = scenario.replica(0, a, b);
        scenario.commit(2);
        scenario.cut(a, b);
        scenario.appendAtLeader();
        scenario.awaitLogEnd(f, 3);
        scenario.isolate(f);
        scenario.kill(a);
        scenario.awaitLeader(b);
        scenario.commit(1);
        scenario.heal(a, b);
        scenario.start(a);
        scenario.awaitInSync(a, true);
        scenario.kill(b);
        scenario.awaitLeader(a);
        scenario.heal(f, a);
        scenario.runFor(SECOND_NS);
    }

    // KIP-279: the second leader has both tails, and the third has neither.
    @Test
    @Setup(minIsr = 1)
    void shouldTruncateTheTailsOfTwoSuccessiveLeaders(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(2);
        scenario.cut(a, c);
        scenario.appendAtLeader();
        scenario.awaitLogEnd(b, 3);
        scenario.kill(a);
        scenario.stepUntil("B leads", () -> scenario.log(b).role.equals("LEADER"));
        scenario.cut(b, c);
        scenario.appendAtLeader();
        scenario.kill(b);
        scenario.awaitLeader(c);
        scenario.commit(2);
        scenario.heal(b, c);
        scenario.restart(b);
        scenario.end();
        assertTrue(scenario.hasReached(Sometimes.TWO_EPOCHS_CUT));
    }

    // KIP-320: one process leads twice. F has a tail from the first epoch and has not seen the second.
    @Test
    @Setup(brokers = 5, minIsr = 1)
    void shouldNotCountAFetchWithAnEarlierEpochOfTheSameLeader(Scenario scenario) {
        SimBroker controller = scenario.awaitFreeController();
        // Until this commit, the partition state may still name a leader that was just restarted.
        scenario.commit(2);
        scenario.awaitIsrSize(3);
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker f = scenario.replica(1, a);
        scenario.cluster.network().slowDown(a.machine.host, b.machine.host, 10_000_000);
        scenario.appendAtLeader();
        scenario.awaitLogEnd(f, 3);
        scenario.isolate(f);
        scenario.process(f).coordination.holdReads();
        scenario.holdWatches(f);
        scenario.refuseFromAll(a);
        scenario.cluster.network().speedUp(a.machine.host, b.machine.host);
        scenario.awaitLeader(b);
        assertEquals(2, scenario.log(b).end());
        scenario.commit(1);
        scenario.acceptFromAll(a);
        scenario.awaitInSync(a, true);
        scenario.kill(b);
        scenario.awaitLeader(a);
        assertEquals(controller, scenario.controller());
        assertFalse(scenario.isInSync(f));
        scenario.heal(f, a);
        scenario.runFor(3 * SECOND_NS);
        assertFalse(scenario.isInSync(f));
        scenario.process(f).coordination.releaseReads();
        scenario.releaseWatches(f);
    }
}
