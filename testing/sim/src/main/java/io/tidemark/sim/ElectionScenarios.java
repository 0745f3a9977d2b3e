package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;

import java.util.List;

/** Leader elections after crashes of leaders, controllers or all brokers lose no acknowledged record. */
final class ElectionScenarios {
    // KIP-966: A returns after a power failure. The partition waits for B.
    @Setup(replicationFactor = 2, minIsr = 1)
    void shouldNotElectAMemberThatMayHaveLostRecords(Scenario scenario) {
        SimBroker a = scenario.leadAsTheController();
        SimBroker b = scenario.replica(0, a);
        scenario.commit(5);
        scenario.runFor(SECOND_NS);
        int epoch = scenario.record().leaderEpoch();
        scenario.kill(b);
        scenario.powerOff(a);
        // Both sessions then end together. Otherwise the next controller could elect B while it is still registered.
        scenario.cluster.store().faults().extendSessions();
        scenario.restart(a);
        scenario.runFor(10 * SECOND_NS);
        assertEquals(epoch, scenario.record().leaderEpoch());
        scenario.start(b);
        scenario.awaitLeader(b);
        scenario.commit(1);
        scenario.end();
        assertEquals(6, scenario.model().committedEnd());
    }

    // C-01: a deposed controller's write arrives before that of its successor.
    @Setup(minIsr = 1)
    void shouldRejectAnElectionByADeposedController(Scenario scenario) {
        scenario.commit(3);
        scenario.leadBesideTheController();
        SimBroker a = scenario.leader();
        SimBroker controller = scenario.controller();
        SimCoordination next = scenario.process(scenario.replica(0, a, controller)).coordination;
        next.holdRecords();
        long term = scenario.cluster.oracle().controllerEpoch();
        SimCoordination way = scenario.process(controller).coordination;
        way.holdCommits();
        scenario.kill(a);
        scenario.await("the write is in flight", () -> way.heldCommits() > 0);
        scenario.cutFromCoordination(controller);
        scenario.await("the next term", () -> scenario.cluster.oracle().controllerEpoch() > term);
        scenario.healCoordination(controller);
        way.releaseCommits();
        scenario.runFor(SECOND_NS);
        next.releaseCommits();
        scenario.awaitOtherLeader(a);
        scenario.commit(1);
    }

    // K-03: a follower restarts while the other brokers' watches are interrupted.
    @Setup(minIsr = 1)
    void shouldReloadChangesThatAnInterruptedWatchMissed(Scenario scenario) {
        scenario.commit(3);
        SimBroker b = scenario.replica(0, scenario.leader());
        List<SimBroker> others =
                scenario.cluster.brokers().stream().filter(each -> each != b).toList();
        others.forEach(scenario::holdWatches);
        scenario.kill(b);
        scenario.restart(b);
        others.forEach(scenario::interruptWatches);
        others.forEach(scenario::releaseWatches);
        scenario.commit(1);
        scenario.await("B is in sync", () -> scenario.record().isr().contains(new SeenRecord.Member(b.id, 2)));
    }

    // L-11: only the controller's connections to a live leader are refused.
    @Setup(minIsr = 1)
    void shouldKeepALeaderThatOnlyTheControllerCannotReach(Scenario scenario) {
        scenario.commit(3);
        scenario.leadBesideTheController();
        SimBroker a = scenario.leader();
        SimBroker controller = scenario.controller();
        int epoch = scenario.record().leaderEpoch();
        scenario.refuse(controller, a);
        scenario.runFor(5 * SECOND_NS);
        Scenario.demand("L-11", scenario.record().leaderEpoch() == epoch, "the leader stays: " + scenario.record());
    }

    // KIP-966, I-12: once all brokers are back, the longest log leads, although it is last in the assignment.
    void shouldElectTheLongestLogAfterAllBrokersLosePower(Scenario scenario) {
        scenario.commit(10);
        SimBroker farthest = scenario.replica(2);
        int epoch = scenario.record().leaderEpoch();
        farthest.replicas().forEach(view -> view.log().flush());
        scenario.cluster.brokers().forEach(scenario::powerOff);
        scenario.cluster.brokers().stream().filter(broker -> broker != farthest).forEach(scenario::start);
        scenario.runFor(20 * SECOND_NS);
        Scenario.demand("I-17", scenario.record().leaderEpoch() == epoch, "no broker leads as long as one is missing");
        scenario.start(farthest);
        scenario.awaitLeader(farthest);
        Scenario.demand("I-17", scenario.model().committedEnd() == 10, "nothing is lost");
        scenario.commit(1);
    }
}
