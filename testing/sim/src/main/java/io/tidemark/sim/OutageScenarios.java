package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import java.util.List;

/** Outages much longer than the session timeout, under both policies (K-06, RP-23). */
final class OutageScenarios {
    static void cutAll(Scenario scenario) {
        scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
        scenario.runFor(10 * SECOND_NS);
    }

    static void healAll(Scenario scenario) {
        scenario.cluster.brokers().forEach(scenario::healCoordination);
    }

    // CONTINUE_ACKS_ALL: the leader is the only ISR member when the outage starts.
    @Setup(minIsr = 1)
    void shouldNotContinueDuringAnOutageAsTheOnlyIsrMember(Scenario scenario) {
        SimBroker leader = scenario.leader();
        scenario.isolate(leader);
        scenario.commit(3);
        scenario.awaitIsrSize(1);
        scenario.cluster.brokers().forEach(scenario::cutFromCoordination);
        // R10b would stop an isolated leader anyway.
        scenario.heal(leader);
        scenario.runFor(10 * SECOND_NS);
        Sent sent = scenario.send(1)[0];
        scenario.runFor(10 * SECOND_NS);
        Scenario.demand("K-06", sent.outcome == Outcome.PENDING, "a leader without a session waits: " + sent);
        healAll(scenario);
        scenario.await("an acknowledgement", () -> sent.outcome == Outcome.OK);
    }

    // R10b: its clients would otherwise wait for commits and records that never come.
    void shouldStopALeaderThatAloneHasLostTheStore(Scenario scenario) {
        SimBroker old = scenario.leader();
        scenario.cutFromCoordination(old);
        scenario.awaitUnregistered(old);
        scenario.runFor(SECOND_NS);
        Scenario.demand("K-06", !isContinuing(scenario, old), "a replaced leader stops");
        scenario.commit(3);
    }

    void shouldStopALeaderThatHasLostTheStoreAndTheOtherBrokers(Scenario scenario) {
        scenario.isolate(scenario.leader());
        shouldStopALeaderThatAloneHasLostTheStore(scenario);
    }

    // R10c: the store returns for one broker, then for two, then for all, and fails again each time.
    void shouldCommitAfterABriefReturnOfTheStore(Scenario scenario) {
        scenario.commit(3);
        cutAll(scenario);
        SeenRecord before = scenario.record();
        for (int count = 1; count <= 3; count++) {
            List<SimBroker> returning = scenario.cluster.brokers().subList(0, count);
            returning.forEach(scenario::healCoordination);
            returning.forEach(scenario::awaitRegistered);
            scenario.runFor(SECOND_NS / 2);
            cutAll(scenario);
            Scenario.demand("K-06", scenario.record().equals(before), "the roles stay: " + scenario.record());
            scenario.commit(3);
        }
        healAll(scenario);
        scenario.appendAtLeader();
    }

    // R10c: the others have gone on without the leader, which learns that only from the store.
    void shouldNotResumeALeadershipThatHasMoved(Scenario scenario) {
        SimBroker old = scenario.leader();
        scenario.commit(3);
        cutAll(scenario);
        List<SimBroker> others = List.of(scenario.replica(0, old), scenario.replica(1, old));
        others.forEach(scenario::healCoordination);
        scenario.await("a lease", () -> others.stream().anyMatch(other -> !isContinuing(scenario, other)));
        // Just before they stop waiting, so that neither case of R10b stops the leader.
        scenario.runFor(scenario.cluster.world().parameters().sessionTtl().toNanos() * 9 / 10);
        scenario.isolate(old);
        scenario.awaitOtherLeader(old);
        scenario.healCoordination(old);
        scenario.stepUntil("the old leader's lease", () -> !isContinuing(scenario, old));
        Scenario.demand("K-06", scenario.isRegistered(old), "the incarnation is resumed");
        Scenario.demand("K-01", !scenario.log(old).role.equals("LEADER"), "the lease covers no outdated role");
        scenario.heal(old);
        scenario.awaitInSync(old, true);
        scenario.commit(3);
    }

    static boolean isContinuing(Scenario scenario, SimBroker broker) {
        return scenario.process(broker).broker.conductor().lease().isLapsed();
    }

    // K-01, F35: the leader's session expires while its conductor is stalled. Then the wall clock jumps back a day.
    @Setup(continuesAcksAll = false)
    void shouldExpireTheLeaseWhenTheWallClockJumpsBack(Scenario scenario) {
        SimBroker old = scenario.leader();
        scenario.commit(3);
        scenario.cluster.brokers().stream().filter(other -> other != old).forEach(scenario::cutClientBothWays);
        scenario.cutFromCoordination(old);
        scenario.process(old).stallConductor(30 * SECOND_NS);
        scenario.awaitOtherLeader(old);
        old.machine.wallClockOffsetMs -= 86_400_000L;
        var unused = scenario.client.send(false);
        scenario.runFor(3 * SECOND_NS);
    }
}
