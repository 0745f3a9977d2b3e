package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link IsrScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class IsrScenariosTest {
    // RP-03: C lacks committed records, and the new leader's high watermark is stale.
    @Test
    @Setup(minIsr = 1)
    @Tag("slow")
    void shouldKeepAFollowerOutOfTheIsrUntilItHasAllCommittedRecords(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.isolate(c);
        scenario.commit(3);
        scenario.awaitInSync(c, false);
        scenario.commit(10);
        scenario.kill(a);
        scenario.awaitLeader(b);
        scenario.heal(c);
        scenario.awaitInSync(c, true);
        assertTrue(
                scenario.log(c).end() >= 13, () -> "logEnd=" + scenario.log(c).end());
        scenario.kill(b);
        scenario.awaitLeader(c);
        scenario.commit(1);
    }

    // RP-17 (a), (d): the topic is idle for ten lag limits, and then receives occasional records.
    @Test
    void shouldNotChangeTheIsrOfAnIdleTopic(Scenario scenario) {
        scenario.commit(1);
        int writes = scenario.cluster.oracle().recordWrites();
        scenario.runFor(30 * SECOND_NS);
        for (int i = 0; i < 5; i++) {
            scenario.commit(1);
            scenario.runFor(27 * SECOND_NS / 10);
        }
        assertEquals(writes, scenario.cluster.oracle().recordWrites());
    }

    // RP-17 (e): the leader still reaches the coordination service.
    @Test
    void shouldRejectAppendsWhenTheLeaderCannotReachItsFollowers(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        // The followers are cut from each other too, or one of them would take over.
        scenario.cluster.brokers().forEach(scenario::isolate);
        Sent early = scenario.send(1)[0];
        scenario.awaitIsrSize(1);
        Sent late = scenario.send(1)[0];
        scenario.await("an outcome", () -> late.outcome != Outcome.PENDING);
        assertTrue(early.outcome != Outcome.OK && late.outcome != Outcome.OK, () -> early + " " + late);
        scenario.heal(a);
    }

    // RP-22: a follower's disk is replaced while the topic is idle.
    @Test
    void shouldFillAnEmptyDiskWithoutNewRecords(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        scenario.commit(30);
        scenario.replaceDisk(follower);
        scenario.await(
                "it is back",
                () -> scenario.isInSync(follower) && scenario.log(follower).end() == 30);
    }

    // RP-23: the leader and one follower are partitioned; the third broker reaches both.
    @Test
    void shouldChangeTheIsrOnceWhenOneLinkIsCut(Scenario scenario) {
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
        scenario.heal(a, b);
        scenario.awaitInSync(b, true);
    }

    // the leader's lane blocks on its disk for a minute while its session stays alive.
    @Test
    @Tag("slow")
    void shouldResignWhenALaneStalls(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.process(a).stallLanes(60 * SECOND_NS);
        scenario.awaitOtherLeader(a);
        scenario.commit(5);
        assertEquals(1, scenario.process(a).broker.counters().get("lane.stalls"));
        scenario.awaitInSync(a, true);
        assertEquals(8, scenario.log(a).end());
    }
}
