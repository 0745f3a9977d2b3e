package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;

/** More cases of public bug reports, as stories with the oracle watching; no mutant is judged by these. */
final class CaseScenarios {
    /** Where the sequence number of a batch's first record ends in the batch. */
    private static final int SEQUENCE_END = 57;

    // RP-12, KIP-841, R=3, minIsr=2: B has everything again and its join is under way, when B is about to leave.
    void shouldNotLetABrokerIntoTheIsrThatIsAboutToLeave() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            scenario.isolate(b);
            scenario.commit(3);
            scenario.awaitInSync(b, false);
            SimCoordination way = scenario.life(a).coordination;
            way.holdCommits();
            scenario.mend(b);
            scenario.await("the write is under way", () -> way.heldCommits() > 0);
            b.beginClose(() -> {});
            scenario.await("B is about to leave", () -> {
                SeenBroker life = scenario.cluster.oracle().registered().get(b.id);
                return life == null || !life.running();
            });
            way.releaseCommits();
            scenario.commit(3);
            scenario.runFor(2 * SECOND_NS);
            assertTrue(!scenario.isInSync(b), () -> "record=" + scenario.record());
            scenario.await("B has left", () -> !b.isRunning());
            scenario.restart(b);
            scenario.awaitInSync(b, true);
            scenario.end();
        }
    }

    // RP-12, R=3, minIsr=2: the session of B ends while its fetches still reach A: B is out until it registers again.
    void shouldNotLetABrokerIntoTheIsrWhoseSessionIsOver() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            scenario.isolate(b);
            scenario.commit(3);
            scenario.awaitInSync(b, false);
            scenario.cutFromCoordination(b);
            scenario.await(
                    "the end of B's registration",
                    () -> !scenario.cluster.oracle().registered().containsKey(b.id));
            scenario.mend(b);
            scenario.commit(3);
            scenario.runFor(2 * SECOND_NS);
            assertTrue(!scenario.isInSync(b), () -> "record=" + scenario.record());
            scenario.mendCoordination(b);
            scenario.awaitInSync(b, true);
            scenario.end();
        }
    }

    // CP-15, R=3: the answer to a broker's registration is lost, so that the others know its new number before it does.
    // It finds itself registered, keeps that number, and takes the role that it was given under it.
    void shouldKeepTheNumberThatOthersKnewFirst() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker late = scenario.replica(0, scenario.leader());
            scenario.kill(late);
            scenario.awaitInSync(late, false);
            scenario.await(
                    "the end of its old registration",
                    () -> !scenario.cluster.oracle().registered().containsKey(late.id));
            scenario.start(late);
            scenario.cluster
                    .store()
                    .faults()
                    .dropReply(scenario.life(late).coordination.inner(), 1);
            scenario.await(
                    "the others know it",
                    () -> scenario.cluster.oracle().registered().containsKey(late.id));
            SeenBroker first = scenario.cluster.oracle().lastIncarnation(late.id);
            assertTrue(first != null && !scenario.isInSync(late));
            scenario.commit(3);

            scenario.awaitInSync(late, true);

            assertEquals(first, scenario.cluster.oracle().lastIncarnation(late.id));
            scenario.end();
        }
    }

    // F33, R=3: a batch of the client is damaged on its way: it is not stored, and is when it comes again.
    void shouldStoreACorruptBatchWhenItComesAgain() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(2);
            scenario.cluster.network().corruption(scenario.client.machine.host, scenario.leader().machine.host, 1);
            Sent sent = scenario.send(1)[0];
            scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
            assertEquals(Outcome.OK, sent.outcome);
            assertEquals(0, scenario.cluster.network().damagesLeft());
            scenario.commit(3);
            scenario.end();
            assertEquals(6, scenario.model().committedEnd());
        }
    }

    // F33, I-18, R=3: a batch is damaged on its way, so that it has the sequence number of the one before. It does not
    // pass for that one, which is stored already, and is stored when it comes again.
    void shouldNotTakeACorruptBatchForAStoredOne() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.commit(1);
            scenario.cluster
                    .network()
                    .changeBit(scenario.client.machine.host, scenario.leader().machine.host, SEQUENCE_END - 1);
            scenario.commit(1);
            assertEquals(2, scenario.log(scenario.leader()).end());
            scenario.end();
        }
    }
}
