package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.LiveMoveScenarios.failOver;
import static io.tidemark.sim.LiveMoveScenarios.pausedIn;
import static io.tidemark.sim.LiveMoveScenarios.phase;
import static io.tidemark.sim.LiveMoveScenarios.succeeds;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.MoveRules.Phase;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link LiveMoveScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class LiveMoveScenariosTest {
    // L-18. Each killed leader restarts with the URI of the first store.
    @Test
    void shouldMoveThereAndBackWithoutChangingALeader(Scenario scenario) {
        for (int move = 0; move < 3; move++) {
            scenario.commit(3);
            MoveEnd.moveWithoutFaults(scenario.cluster);
            failOver(scenario);
        }
    }

    // L-04. The first command fences the store that it has left after the second has read that store.
    @Test
    void shouldMoveBackWhileTheFirstCommandEnds(Scenario scenario) {
        MoveCommand there = pausedIn(Phase.OPENED, scenario);
        scenario.await("the brokers have left", () -> !there.source.hasRegistrations());
        MoveCommand back = pausedIn(Phase.COPYING, scenario);
        assertTrue(succeeds(there, scenario));
        assertTrue(succeeds(back, scenario));
        assertEquals(there.source, scenario.cluster.store());
        failOver(scenario);
    }

    @Test
    void shouldCommitRecordsWhileTheMetadataIsFrozen(Scenario scenario) {
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        scenario.runFor(10 * SECOND_NS);
        scenario.commit(5);
        assertEquals(Phase.FROZEN, phase(scenario));
        assertTrue(succeeds(command, scenario));
    }

    @Test
    void shouldChangeNothingInADryRun(Scenario scenario) {
        MoveCommand command = new MoveCommand(scenario.cluster).check();
        assertTrue(succeeds(command, scenario), command.toString());
        assertEquals(Map.of(), command.target.entries());
        failOver(scenario);
    }

    // The command dies at each request in turn, until it gets as far as the opening.
    @Test
    void shouldResumeAMoveWhoseCommandDiedAtAnyRequest(Scenario scenario) {
        int epoch = scenario.record().leaderEpoch();
        boolean wasOpened = false;
        for (int request = 1; !wasOpened; request++) {
            MoveCommand dying = new MoveCommand(scenario.cluster);
            dying.atRequest(request, dying::die);
            dying.move();
            scenario.stepUntil("the death of the command", dying::isDead);
            wasOpened = scenario.cluster.store() == dying.target;
            scenario.runFor(SECOND_NS / 10);
            MoveCommand again = new MoveCommand(scenario.cluster, dying.source).move();
            assertTrue(succeeds(again, scenario), dying.toString(), again.toString());
            assertEquals(dying.target, scenario.cluster.store());
        }
        assertEquals(epoch, scenario.record().leaderEpoch());
        failOver(scenario);
    }

    // L-17.
    @Test
    void shouldEndAFreezeWhoseCommandNeverReturns(Scenario scenario) {
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        command.die();
        MoveEnd.awaitUsableStore(scenario.cluster);
        assertEquals(command.source, scenario.cluster.store());
        failOver(scenario);
    }

    // L-17: the only broker that can end the freeze loses one of its first requests.
    @Test
    void shouldEndAFreezeThatAStartingBrokerFailsToRead(Scenario scenario) {
        for (int request = 3; request <= 5; request++) {
            pausedIn(Phase.FROZEN, scenario).die();
            scenario.cluster.brokers().forEach(scenario::kill);
            SimBroker first = scenario.cluster.broker(1);
            scenario.start(first);
            scenario.cluster
                    .store()
                    .faults()
                    .dropRequest(scenario.process(first).coordination.inner(), request);
            MoveEnd.awaitUsableStore(scenario.cluster);
            scenario.start(scenario.cluster.broker(2));
            scenario.start(scenario.cluster.broker(3));
            scenario.awaitIsrSize(3);
            scenario.commit(1);
        }
    }

    @Test
    void shouldOpenTheTargetWhenTheCommandAndAllBrokersDieAfterTheCommit(Scenario scenario) {
        scenario.commit(3);
        MoveCommand command = pausedIn(Phase.COMMITTED, scenario);
        command.die();
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.cluster.brokers().forEach(scenario::start);
        scenario.commit(3);
        assertEquals(command.target, scenario.cluster.store());
    }

    @Test
    void shouldAbortAFreezeThatDelaysAFailover(Scenario scenario) {
        scenario.commit(3);
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        assertTrue(OneCrash.check(scenario.cluster) > 0);
        assertFalse(succeeds(command, scenario));
        assertEquals(command.source, scenario.cluster.store());
    }
}
