package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

/** Brokers that stay registered but do not reply: suspicions (R13a) and isolated leaders (R13b). */
final class SilenceScenarios {
    static final int SILENCE_MS = 500;

    @Setup(silenceMs = SILENCE_MS)
    void shouldNotSuspectOnTheEvidenceOfOneBroker(Scenario scenario) {
        scenario.leadBesideTheController();
        SimBroker leader = scenario.leader();
        scenario.runFor(SECOND_NS);
        scenario.cut(leader, scenario.controller());
        expectNoElection(scenario, 10);
    }

    // The follower that left first lacks committed records, so it names the other one.
    void shouldReplaceAnIsolatedLeaderWithTheOnlyEligibleReplica(Scenario scenario) {
        SimBroker old = scenario.leader();
        SimBroker behind = scenario.replica(0, old);
        SimBroker eligible = scenario.replica(1, old);
        scenario.cut(old, behind);
        scenario.commit(3);
        scenario.cut(old, eligible);
        scenario.commit(3);
        assertEquals(eligible, scenario.leader());
    }

    static void expectNoElection(Scenario scenario, int seconds) {
        Oracle oracle = scenario.cluster.oracle();
        int changes = oracle.leaderChanges();
        long term = oracle.controllerEpoch();
        scenario.runFor(seconds * SECOND_NS);
        demand("L-11", changes == oracle.leaderChanges() && term == oracle.controllerEpoch(), "no election");
    }
}
