package io.tidemark.sim;

import static io.tidemark.sim.HandoverScenarios.acknowledged;
import static io.tidemark.sim.HandoverScenarios.begin;
import static io.tidemark.sim.HandoverScenarios.demandKept;
import static io.tidemark.sim.HandoverScenarios.prefer;
import static io.tidemark.sim.HandoverScenarios.stop;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link HandoverScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class HandoverScenariosTest {
    @Test
    @Setup(brokers = 4)
    void shouldElectASlowPreferredLeaderOnceItHasCaughtUp(Scenario scenario) {
        SimBroker a = begin(scenario);
        SimBroker b = prefer(scenario, scenario.replica(0, a));
        scenario.cut(a, b);
        History.Sent before = acknowledged(scenario);
        var unused = scenario.client.client().electPreferred(SimClient.TOPIC);
        scenario.runFor(SECOND_NS / 2);
        History.Sent during = scenario.client.send(false);
        scenario.runFor(SECOND_NS);
        assertEquals(a, scenario.leader());
        assertEquals(History.Outcome.PENDING, during.outcome);

        scenario.heal(a, b);

        scenario.awaitLeader(b);
        scenario.await("the retry", () -> during.outcome == History.Outcome.OK);
        assertEquals(before.offset + 1, during.offset);
        demandKept(scenario, before);
    }

    @Test
    @Setup(brokers = 4)
    void shouldAcknowledgeAgainWhenThePreferredLeaderIsStuck(Scenario scenario) {
        SimBroker a = begin(scenario);
        SimBroker b = prefer(scenario, scenario.replica(0, a));
        scenario.cut(a, b);
        History.Sent sent = acknowledged(scenario);

        ControlScenarios.await(scenario, scenario.client.client().electPreferred(SimClient.TOPIC));

        demandKept(scenario, acknowledged(scenario));
        assertEquals(a, scenario.leader());
        demandKept(scenario, sent);
        scenario.heal(a, b);
    }

    @Test
    @Setup(brokers = 4)
    void shouldCompleteAReassignmentOnlyWhenItsLeaderHasEveryRecord(Scenario scenario) {
        SimBroker a = begin(scenario);
        SimBroker b = scenario.replica(0, a);
        List<Integer> target = List.of(b.id, scenario.replica(1, a).id);
        scenario.cut(a, b);
        History.Sent sent = acknowledged(scenario);
        ControlScenarios.await(scenario, scenario.client.client().reassign(SimClient.TOPIC, 0, target));
        scenario.runFor(SECOND_NS);
        assertEquals(a, scenario.leader());

        scenario.heal(a, b);

        scenario.awaitLeader(b);
        demandKept(scenario, sent);
    }

    // Nothing commits below min ISR, so the handover must go by the followers' fetches.
    @Test
    @Setup(brokers = 4, minIsr = 3)
    void shouldHandOverAtOnceBelowMinIsr(Scenario scenario) {
        SimBroker a = begin(scenario);
        SimBroker c = scenario.replica(1, a);
        stop(scenario, c);
        History.Sent sent = acknowledged(scenario);

        a.beginClose(() -> scenario.cluster.oracle().onDied(a));
        // Less than the followers' head start of 500 ms, which would run out if their fetches did not count.
        scenario.runFor(SECOND_NS * 9 / 20);

        assertNotEquals(a, scenario.leader());
        History.Sent later = acknowledged(scenario);
        scenario.restart(a);
        scenario.restart(c);
        demandKept(scenario, sent);
        demandKept(scenario, later);
    }

    // B is elected from the ELR when A has deregistered.
    @Test
    @Setup(replicationFactor = 2)
    void shouldLetAFormerMemberCatchUpBeforeStopping(Scenario scenario) {
        scenario.commit(1);
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.cut(a, b);
        History.Sent sent = acknowledged(scenario);
        scenario.awaitInSync(b, false);

        a.beginClose(() -> scenario.cluster.oracle().onDied(a));
        scenario.runFor(SECOND_NS);
        scenario.heal(a, b);

        scenario.awaitLeader(b);
        scenario.await("A has stopped", () -> !a.isRunning());
        scenario.restart(a);
        demandKept(scenario, sent);
    }

    @Test
    @Setup(brokers = 4)
    void shouldStopWithinItsTimeoutWhenEveryFollowerIsStuck(Scenario scenario) {
        SimBroker a = begin(scenario);
        scenario.cut(a, scenario.replica(0, a));
        scenario.cut(a, scenario.replica(1, a));
        acknowledged(scenario);

        a.beginClose(() -> scenario.cluster.oracle().onDied(a));
        scenario.runFor(6 * SECOND_NS);

        assertTrue(!a.isRunning() && scenario.leader() != a, scenario.record()::toString);
        scenario.heal(a);
        scenario.restart(a);
    }

    @Test
    @Setup(brokers = 4)
    void shouldMoveALeaderThatTheControllerCannotAsk(Scenario scenario) {
        SimBroker controller = scenario.awaitFreeController();
        SimBroker a = scenario.leader();
        SimBroker b = prefer(scenario, scenario.replica(0, a));
        scenario.cut(controller, a);

        var unused = scenario.client.client().electPreferred(SimClient.TOPIC);

        scenario.awaitLeader(b);
        scenario.heal(controller, a);
    }
}
