package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.coordination.local.LocalFaults;
import io.tidemark.sim.MoveRules.Phase;
import java.util.List;

/** Live moves of the metadata between the two coordination stores. */
final class LiveMoveScenarios {
    private static final long FOREVER_NS = 3600 * SECOND_NS;

    /** Starts a move, and pauses its command as soon as the phase begins. */
    static MoveCommand pausedIn(Phase phase, Scenario scenario) {
        MoveCommand command = new MoveCommand(scenario.cluster).move();
        stepTo(phase, scenario);
        command.pause(FOREVER_NS);
        return command;
    }

    private static void stepTo(Phase phase, Scenario scenario) {
        scenario.stepUntil("phase " + phase, () -> phase(scenario) == phase);
    }

    static Phase phase(Scenario scenario) {
        return scenario.cluster.oracle().moves().phase();
    }

    static boolean succeeds(MoveCommand command, Scenario scenario) {
        command.resume();
        scenario.await("the end of " + command.name, () -> !command.isRunning());
        return command.hasSucceeded();
    }

    static void failOver(Scenario scenario) {
        SimBroker leader = scenario.leader();
        scenario.kill(leader);
        scenario.awaitOtherLeader(leader);
        scenario.commit(1);
        scenario.restart(leader);
        scenario.awaitIsrSize(3);
    }

    // K-08: the leader's ISR change reaches the source after the freeze.
    void shouldRejectAWriteThatWasInFlightAtTheFreeze(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimCoordination way = holdJoinOf(follower, scenario);
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        way.releaseCommits();
        scenario.runFor(SECOND_NS);
        assertFalse(scenario.isInSync(follower));
        assertTrue(succeeds(command, scenario));
        scenario.awaitInSync(follower, true);
    }

    // K-10, L-06: the ISR change expects a version of the source, and the leader must still learn its outcome.
    void shouldResolveAnIsrChangeThatIsOpenAtTheSwitch(Scenario scenario) {
        SimBroker follower = scenario.replica(0, scenario.leader());
        SimCoordination way = holdJoinOf(follower, scenario);
        MoveCommand command = pausedIn(Phase.OPENED, scenario);
        scenario.runFor(SECOND_NS);
        way.releaseCommits();
        assertTrue(succeeds(command, scenario));
        scenario.awaitInSync(follower, true);
    }

    private static SimCoordination holdJoinOf(SimBroker follower, Scenario scenario) {
        scenario.cut(scenario.leader(), follower);
        scenario.commit(3);
        scenario.awaitInSync(follower, false);
        SimCoordination way = scenario.process(scenario.leader()).coordination;
        way.holdRecords();
        scenario.heal(scenario.leader(), follower);
        scenario.await("the join is in flight", () -> way.heldCommits() > 0);
        return way;
    }

    // K-01: the leader loses only the target, too late to abort. Its session in the source stays valid.
    void shouldEndTheLeaseOfABrokerThatLosesTheTarget(Scenario scenario) {
        SimBroker leader = scenario.leader();
        MoveCommand command = pausedIn(Phase.COMMITTED, scenario);
        scenario.process(leader).links.cut(List.of(command.target), false);
        command.resume();
        scenario.awaitOtherLeader(leader);
        scenario.commit(3);
    }

    // K-01: the registrations of the first move are still in the old store, and no broker hears of the move back.
    void shouldNotMistakeALeftoverRegistrationForABrokerThatHasJoined(Scenario scenario) {
        MoveCommand there = pausedIn(Phase.OPENED, scenario);
        scenario.runFor(SECOND_NS);
        for (SimBroker broker : scenario.cluster.brokers()) {
            scenario.process(broker)
                    .links
                    .to(List.of(there.target))
                    .forEach(client -> client.inject(LocalFaults::holdDeliveries));
        }
        assertTrue(there.source.hasRegistrations());
        assertFalse(succeeds(new MoveCommand(scenario.cluster).move(), scenario));
        assertEquals(there.target, scenario.cluster.store());
    }

    // K-01: a broker registers after the others have joined, and does not hear of the move.
    void shouldNotCommitWithoutABrokerThatRegisteredJustBeforeTheFreeze(Scenario scenario) {
        SimBroker late = scenario.replica(0, scenario.leader(), scenario.controller());
        scenario.kill(late);
        scenario.awaitUnregistered(late);
        scenario.runFor(SECOND_NS);
        MoveCommand command = new MoveCommand(scenario.cluster).move();
        stepTo(Phase.JOINING, scenario);
        SimCoordination freeze = command.links.to(List.of(command.source)).get(0);
        freeze.holdCommits();
        scenario.await("the freeze is in flight", () -> freeze.heldCommits() > 0);
        scenario.start(late);
        scenario.holdWatches(late);
        scenario.awaitRegistered(late);
        scenario.runFor(SECOND_NS / 10);
        freeze.releaseCommits();
        stepTo(Phase.FROZEN, scenario);
        assertFalse(succeeds(command, scenario));
        assertEquals(command.source, scenario.cluster.store());
    }

    // K-08: the first command pauses after its claim, and continues when the second has finished.
    void shouldNotMarkATargetThatAnotherCommandHasOpened(Scenario scenario) {
        MoveCommand first = pausedIn(Phase.COPYING, scenario);
        assertTrue(succeeds(new MoveCommand(scenario.cluster).move(), scenario));
        assertFalse(succeeds(first, scenario));
        failOver(scenario);
    }
}
