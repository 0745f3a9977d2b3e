package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.coordination.local.LocalFaults;
import io.tidemark.sim.MoveRules.Phase;
import java.util.List;
import java.util.Map;

/** Live moves of the metadata between the two coordination stores. */
final class LiveMoveScenarios {
    private static final long FOREVER_NS = 3600 * SECOND_NS;

    /** Starts a move, and pauses its command as soon as the phase begins. */
    private static MoveCommand pausedIn(Phase phase, Scenario scenario) {
        MoveCommand command = new MoveCommand(scenario.cluster).move();
        stepTo(phase, scenario);
        command.pause(FOREVER_NS);
        return command;
    }

    private static void stepTo(Phase phase, Scenario scenario) {
        scenario.stepUntil("phase " + phase, () -> phase(scenario) == phase);
    }

    private static Phase phase(Scenario scenario) {
        return scenario.cluster.oracle().moves().phase();
    }

    private static boolean succeeds(MoveCommand command, Scenario scenario) {
        command.resume();
        scenario.await("the end of " + command.name, () -> !command.isRunning());
        return command.hasSucceeded();
    }

    private static void failOver(Scenario scenario) {
        SimBroker leader = scenario.leader();
        scenario.kill(leader);
        scenario.awaitOtherLeader(leader);
        scenario.commit(1);
        scenario.restart(leader);
        scenario.awaitIsrSize(3);
    }

    // L-18. Each killed leader restarts with the URI of the first store.
    void shouldMoveThereAndBackWithoutChangingALeader(Scenario scenario) {
        for (int move = 0; move < 3; move++) {
            scenario.commit(3);
            MoveEnd.moveWithoutFaults(scenario.cluster);
            failOver(scenario);
        }
    }

    void shouldCommitRecordsWhileTheMetadataIsFrozen(Scenario scenario) {
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        scenario.runFor(10 * SECOND_NS);
        scenario.commit(5);
        assertEquals(Phase.FROZEN, phase(scenario));
        assertTrue(succeeds(command, scenario));
    }

    void shouldChangeNothingInADryRun(Scenario scenario) {
        MoveCommand command = new MoveCommand(scenario.cluster).check();
        assertTrue(succeeds(command, scenario), command.toString());
        assertEquals(Map.of(), command.target.entries());
        failOver(scenario);
    }

    // The command dies at each request in turn, until it gets as far as the opening.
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
    void shouldEndAFreezeWhoseCommandNeverReturns(Scenario scenario) {
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        command.die();
        MoveEnd.awaitUsableStore(scenario.cluster);
        assertEquals(command.source, scenario.cluster.store());
        failOver(scenario);
    }

    // L-17: the only broker that can end the freeze loses one of its first requests.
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

    void shouldOpenTheTargetWhenTheCommandAndAllBrokersDieAfterTheCommit(Scenario scenario) {
        scenario.commit(3);
        MoveCommand command = pausedIn(Phase.COMMITTED, scenario);
        command.die();
        scenario.cluster.brokers().forEach(scenario::kill);
        scenario.cluster.brokers().forEach(scenario::start);
        scenario.commit(3);
        assertEquals(command.target, scenario.cluster.store());
    }

    void shouldAbortAFreezeThatDelaysAFailover(Scenario scenario) {
        scenario.commit(3);
        MoveCommand command = pausedIn(Phase.FROZEN, scenario);
        assertTrue(OneCrash.check(scenario.cluster) > 0);
        assertFalse(succeeds(command, scenario));
        assertEquals(command.source, scenario.cluster.store());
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
