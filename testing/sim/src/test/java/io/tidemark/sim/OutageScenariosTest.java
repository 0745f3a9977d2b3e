package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.OutageScenarios.cutAll;
import static io.tidemark.sim.OutageScenarios.healAll;
import static io.tidemark.sim.OutageScenarios.isContinuing;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link OutageScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class OutageScenariosTest {
    @Test
    void shouldCommitDuringACoordinationOutage(Scenario scenario) {
        scenario.commit(3);
        int epoch = scenario.record().leaderEpoch();
        cutAll(scenario);
        scenario.commit(20);
        scenario.runFor(20 * SECOND_NS);
        scenario.commit(20);
        assertEquals(epoch, scenario.record().leaderEpoch());
        Sent weak = scenario.client.send(false);
        scenario.runFor(5 * SECOND_NS);
        assertTrue(weak.outcome != Outcome.OK, "a leader without a session acknowledged what it alone may have");
        healAll(scenario);
        scenario.commit(3);
    }

    @Test
    @Tag("long")
    void shouldCommitWheneverTheStoreFailsDuringItsReturn(Scenario scenario) {
        scenario.commit(3);
        cutAll(scenario);
        SeenRecord before = scenario.record();
        for (long upNs = 100_000; upNs < 10 * SECOND_NS; upNs += upNs / 4) {
            healAll(scenario);
            scenario.stepUntil(
                    "a registration",
                    () -> !scenario.cluster.oracle().registered().isEmpty());
            scenario.runFor(upNs);
            cutAll(scenario);
            scenario.commit(1);
            assertEquals(before, scenario.record());
        }
        healAll(scenario);
    }

    @Test
    void shouldFinishAnIsrChangeThatTheOutageHasInterrupted(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        scenario.commit(3);
        scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
        scenario.kill(follower);
        scenario.runFor(10 * SECOND_NS);
        List.of(scenario.replica(0, follower), scenario.replica(1, follower)).forEach(scenario::healCoordination);
        scenario.commit(3);
        scenario.restart(follower);
        scenario.awaitInSync(follower, true);
    }

    // Nothing is acknowledged during the outage, and nothing is lost.
    @Test
    @Setup(continuesAcksAll = false)
    void shouldStopDuringACoordinationOutageIfConfigured(Scenario scenario) {
        scenario.commit(3);
        cutAll(scenario);
        Sent sent = scenario.send(1)[0];
        scenario.runFor(10 * SECOND_NS);
        assertEquals(Outcome.PENDING, sent.outcome);
        healAll(scenario);
        scenario.await("an acknowledgement", () -> sent.outcome == Outcome.OK);
    }

    // CONTINUE_ACKS_ALL: only the leader loses the service, and another is elected.
    @Test
    void shouldNotCommitOnALeaderThatMissedItsReplacement(Scenario scenario) {
        SimBroker old = scenario.leader();
        scenario.commit(3);
        scenario.cutFromCoordination(old);
        scenario.isolate(old);
        Sent[] sent = scenario.send(5);
        scenario.awaitOtherLeader(old);
        scenario.runFor(2 * SECOND_NS);
        scenario.heal(old);
        for (Sent one : sent) {
            scenario.await("an acknowledgement", () -> one.outcome == Outcome.OK);
        }
        scenario.commit(5);
        scenario.healCoordination(old);
        scenario.awaitInSync(old, true);
    }

    @Test
    void shouldContinueWhileHalfOfTheOtherBrokersReply(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker first = scenario.replica(0, leader);
        SimBroker second = scenario.replica(0, leader, first);
        cutAll(scenario);
        scenario.kill(first);
        scenario.runFor(10 * SECOND_NS);
        assertTrue(isContinuing(scenario, leader));
        scenario.kill(second);
        scenario.await("the end of the incarnation", () -> !isContinuing(scenario, leader));
    }

    @Test
    void shouldNotContinueWithAStalledConductor(Scenario scenario) {
        cutAll(scenario);
        scenario.process(scenario.leader()).stallConductor(20 * SECOND_NS);
        scenario.runFor(10 * SECOND_NS);
        assertFalse(isContinuing(scenario, scenario.leader()));
    }

    @Test
    void shouldNotContinueWithAStalledLane(Scenario scenario) {
        cutAll(scenario);
        scenario.process(scenario.leader()).stallLanes(20 * SECOND_NS);
        scenario.runFor(10 * SECOND_NS);
        assertFalse(isContinuing(scenario, scenario.leader()));
    }

    // RP-23, DLedger #325: the returning follower rejoins the ISR without causing an election.
    @Test
    @Tag("slow")
    void shouldReadmitAFollowerAfterALongAbsence(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        scenario.commit(3);
        int epoch = scenario.record().leaderEpoch();
        scenario.isolate(follower);
        scenario.cutFromCoordination(follower);
        scenario.awaitInSync(follower, false);
        scenario.runFor(100 * scenario.cluster.world().parameters().sessionTtl().toNanos());
        scenario.commit(3);
        scenario.heal(follower);
        scenario.healCoordination(follower);
        scenario.awaitInSync(follower, true);
        scenario.commit(3);
        assertEquals(epoch, scenario.record().leaderEpoch());
    }
}
