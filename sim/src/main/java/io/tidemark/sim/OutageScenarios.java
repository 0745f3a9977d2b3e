package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;

/** Brokers that are cut off for much longer than a session lives: K-06, with both policies, and RP-23. */
final class OutageScenarios {
    private static void cutAll(Scenario scenario) {
        scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
        scenario.runFor(10 * SECOND_NS);
    }

    private static void mendAll(Scenario scenario) {
        scenario.cluster.brokers().forEach(scenario::mendCoordination);
    }

    // CONTINUE_ACKS_ALL, R=3, minIsr=2: commits go on in the outage, and all is well after it.
    void shouldCommitWithoutTheServiceWhenToldToContinue() {
        try (Scenario scenario = Scenario.continuing(3, 3, 2)) {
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
            mendAll(scenario);
            scenario.commit(3);
            scenario.end();
        }
    }

    // STOP, R=3, minIsr=2: nothing is acknowledged in the outage, and nothing is lost.
    void shouldStopWithoutTheServiceByDefault() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(3);
            cutAll(scenario);
            Sent sent = scenario.send(1)[0];
            scenario.runFor(10 * SECOND_NS);
            assertEquals(Outcome.PENDING, sent.outcome);
            mendAll(scenario);
            scenario.await("an acknowledgement", () -> sent.outcome == Outcome.OK);
            scenario.end();
        }
    }

    // CONTINUE_ACKS_ALL, R=3, minIsr=1: the leader is its whole ISR when the service goes away. It must not go on
    // alone.
    void shouldNotContinueAlone() {
        try (Scenario scenario = Scenario.continuing(3, 3, 1)) {
            SimBroker leader = scenario.leader();
            scenario.isolate(leader);
            scenario.commit(3);
            scenario.await("the leader is alone", () -> scenario.record().isr().size() == 1);
            cutAll(scenario);
            Sent sent = scenario.send(1)[0];
            scenario.runFor(10 * SECOND_NS);
            Scenario.demand("K-06", sent.outcome == Outcome.PENDING, "a leader without a session waits: " + sent);
            scenario.mend(leader);
            mendAll(scenario);
            scenario.await("an acknowledgement", () -> sent.outcome == Outcome.OK);
            scenario.end();
        }
    }

    // K-01, F35, R=3, minIsr=2: the session of a leader is over, which its conductor does not see since it stands
    // still. Then the wall clock goes back by a day, to when the session was good.
    void shouldNotTakeTheWallClockForItsLease() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker old = scenario.leader();
            scenario.commit(3);
            scenario.cluster.brokers().stream().filter(other -> other != old).forEach(scenario::cutClientBothWays);
            scenario.cutFromCoordination(old);
            scenario.life(old).stallConductor(30 * SECOND_NS);
            scenario.awaitOtherLeader(old);
            old.machine.wallClockOffsetMs -= 86_400_000L;
            var unused = scenario.client.send(false);
            scenario.runFor(3 * SECOND_NS);
            scenario.end();
        }
    }

    // CONTINUE_ACKS_ALL, R=3, minIsr=2: only the leader has lost the service, and another one is elected. The old one
    // goes on, but commits nothing any more.
    void shouldCommitNothingWhenReplacedBehindItsBack() {
        try (Scenario scenario = Scenario.continuing(3, 3, 2)) {
            SimBroker old = scenario.leader();
            scenario.commit(3);
            scenario.cutFromCoordination(old);
            scenario.isolate(old);
            Sent[] sent = scenario.send(5);
            scenario.awaitOtherLeader(old);
            scenario.runFor(2 * SECOND_NS);
            scenario.mend(old);
            for (Sent one : sent) {
                scenario.await("an acknowledgement", () -> one.outcome == Outcome.OK);
            }
            scenario.commit(5);
            scenario.mendCoordination(old);
            scenario.awaitInSync(old, true);
            scenario.end();
        }
    }

    // RP-23, DLedger #325, R=3, minIsr=2: a follower sees nobody for a hundred sessions. When it is back it ends no
    // epoch, and is in sync again.
    void shouldTakeBackAFollowerThatWasAwayForAHundredSessions() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker follower = scenario.replica(0, scenario.leader());
            scenario.commit(3);
            int epoch = scenario.record().leaderEpoch();
            scenario.isolate(follower);
            scenario.cutFromCoordination(follower);
            scenario.awaitInSync(follower, false);
            scenario.runFor(100 * scenario.cluster.world().knobs().sessionTtl().toNanos());
            scenario.commit(3);
            scenario.mend(follower);
            scenario.mendCoordination(follower);
            scenario.awaitInSync(follower, true);
            scenario.commit(3);
            assertEquals(epoch, scenario.record().leaderEpoch());
            scenario.end();
        }
    }
}
