package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;

/** Guarantees to clients: records are stored once, and uncommitted records are never visible. */
final class ClientScenarios {
    // CL-06: the restarted leader rebuilds the producer state from its log.
    @Setup(replicationFactor = 1, minIsr = 1)
    void shouldStoreABatchOnceWhenItsLeaderDiesBeforeReplying(Scenario scenario) {
        SimBroker only = scenario.leader();
        scenario.commit(1);
        Sent sent = scenario.send(1)[0];
        scenario.cutClient(only);
        scenario.awaitLogEnd(only, 2);
        // The network would otherwise deliver the reply when it heals, and the client would not send the batch again.
        scenario.resetClient(only);
        scenario.kill(only);
        scenario.healClient(only);
        scenario.start(only);
        scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
        Scenario.demand("I-19", sent.outcome == Outcome.OK, "it is found: " + sent);
        Scenario.demand("I-19", scenario.log(only).end() == 2, "it is stored once: " + sent);
        scenario.commit(2);
        scenario.end();
        assertEquals(4, scenario.model().committedEnd());
    }

    // CL-06, similar to KAFKA-9144: a broker truncates a batch, and leads again when the batch is retried.
    @Setup(minIsr = 1)
    void shouldNotTreatATruncatedBatchAsADuplicate(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(2);
        scenario.isolate(a);
        Sent sent = scenario.send(1)[0];
        scenario.awaitLogEnd(a, 3);
        scenario.cutClientBothWays(b);
        scenario.cutClientBothWays(c);
        scenario.cutFromCoordination(a);
        SimBroker next = scenario.awaitOtherLeader(a);
        scenario.heal(a);
        scenario.healCoordination(a);
        scenario.awaitLogEnd(a, 2);
        scenario.awaitInSync(a, true);
        scenario.kill(next == b ? c : b);
        scenario.kill(next);
        scenario.awaitLeader(a);
        scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
        Scenario.demand("I-19", sent.outcome == Outcome.OK, "it is stored after all: " + sent);
        scenario.commit(1);
        scenario.healClient(b);
        scenario.healClient(c);
    }

    // CL-05: a retried batch is already stored, but not yet committed.
    void shouldNotAcknowledgeADuplicateBeforeItIsCommitted(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(2);
        scenario.isolate(a);
        Sent sent = scenario.send(1)[0];
        scenario.awaitLogEnd(a, 3);
        assertTrue(scenario.resetClient(a) > 0, "no connection was reset");
        scenario.runFor(SECOND_NS);
        Scenario.demand("I-19", scenario.log(a).end() == 3, "it is stored once: " + sent);
        Scenario.demand("I-18", sent.outcome == Outcome.PENDING, "it is not acknowledged: " + sent);
        scenario.heal(a);
        scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
        assertEquals(Outcome.OK, sent.outcome);
    }
}
