package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.wire.AdminReply;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Planned leader changes under a producer with acks LEADER. A is the leader, and B and C are its followers. */
final class HandoverScenarios {
    // I-23: B comes first in the assignment, but cannot fetch. C takes over, before B has left the ISR.
    @Setup(brokers = 4)
    void shouldHandOverToTheFollowerThatHasEveryRecord(Scenario scenario) {
        SimBroker a = begin(scenario);
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(1, a);
        scenario.cut(a, b);
        History.Sent sent = acknowledged(scenario);

        stop(scenario, a);

        assertEquals(c, scenario.leader());
        demandKept(scenario, sent);
        scenario.heal(a, b);
        scenario.restart(a);
    }

    // I-23: B has caught up, but the write that elects it is delayed. A may acknowledge again only when that write can
    // no longer succeed.
    @Setup(brokers = 4, seed = 3)
    void shouldFenceADelayedElectionBeforeAcknowledgingAgain(Scenario scenario) {
        SimBroker a = begin(scenario);
        SimBroker b = prefer(scenario, scenario.replica(0, a));
        SimCoordination controller = scenario.process(scenario.controller()).coordination;
        controller.holdRecords();
        CompletableFuture<AdminReply> election = scenario.client.client().electPreferred(SimClient.TOPIC);
        scenario.runFor(SECOND_NS / 10);
        scenario.cut(a, b);
        History.Sent sent = acknowledged(scenario);

        controller.releaseCommits();
        scenario.runFor(SECOND_NS / 10);
        scenario.heal(a, b);

        ControlScenarios.await(scenario, election);
        assertEquals(b, scenario.leader());
        demandKept(scenario, sent);
    }

    // I-24: B stops first and returns first. A has restarted in between, and knows of the record only from the state.
    @Setup(replicationFactor = 2)
    void shouldWaitForTheLeaderThatStoppedLast(Scenario scenario) {
        scenario.commit(1);
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        stop(scenario, b);
        History.Sent sent = acknowledged(scenario);
        stop(scenario, a);
        scenario.restart(a);
        scenario.runFor(SECOND_NS);
        stop(scenario, a);

        scenario.restart(b);
        scenario.runFor(15 * SECOND_NS);
        scenario.restart(a);

        scenario.awaitIsrSize(2);
        scenario.commit(1);
        Scenario.demand("I-24", scenario.model().idAt(sent.offset) == sent.id, "is committed: " + sent);
    }

    /** Returns the leader, once the controller is a broker that has no replica and so stays connected to it. */
    static SimBroker begin(Scenario scenario) {
        scenario.awaitFreeController();
        scenario.commit(1);
        scenario.runFor(SECOND_NS);
        scenario.cluster.areLeadersReachable = true;
        return scenario.leader();
    }

    /** Makes a follower the preferred leader, without an election. */
    static SimBroker prefer(Scenario scenario, SimBroker follower) {
        List<Integer> order = List.of(follower.id, scenario.replica(0, follower).id, scenario.replica(1, follower).id);
        ControlScenarios.await(scenario, scenario.client.client().reassign(SimClient.TOPIC, 0, order));
        return follower;
    }

    static History.Sent acknowledged(Scenario scenario) {
        History.Sent sent = scenario.client.send(false);
        scenario.await("acknowledged by the leader: " + sent, () -> sent.outcome == History.Outcome.OK);
        return sent;
    }

    static void stop(Scenario scenario, SimBroker broker) {
        broker.beginClose(() -> scenario.cluster.oracle().onDied(broker));
        scenario.await("broker " + broker.id + " has stopped", () -> !broker.isRunning());
    }

    static void demandKept(Scenario scenario, History.Sent sent) {
        scenario.commit(1);
        Scenario.demand("I-23", scenario.model().idAt(sent.offset) == sent.id, "is committed: " + sent);
    }
}
