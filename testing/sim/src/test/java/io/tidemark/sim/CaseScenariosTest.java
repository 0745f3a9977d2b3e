package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link CaseScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class CaseScenariosTest {
    // RP-12, KIP-841: B starts a controlled shutdown while the write that adds it to the ISR is in flight.
    @Test
    void shouldKeepABrokerOutOfTheIsrDuringItsShutdown(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.isolate(b);
        scenario.commit(3);
        scenario.awaitInSync(b, false);
        SimCoordination way = scenario.process(a).coordination;
        way.holdCommits();
        scenario.heal(b);
        scenario.await("the write is in flight", () -> way.heldCommits() > 0);
        b.beginClose(() -> {});
        scenario.await("B is about to leave", () -> {
            SeenBroker process = scenario.cluster.oracle().registered().get(b.id);
            return process == null || !process.running();
        });
        way.releaseCommits();
        scenario.commit(3);
        scenario.runFor(2 * SECOND_NS);
        assertTrue(!scenario.isInSync(b), () -> "record=" + scenario.record());
        scenario.await("B has left", () -> !b.isRunning());
        scenario.restart(b);
        scenario.awaitInSync(b, true);
    }

    // RP-12: B's session expires while its fetches still reach A. B stays out until it registers again.
    @Test
    void shouldKeepABrokerOutOfTheIsrAfterItsSessionExpires(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        scenario.isolate(b);
        scenario.commit(3);
        scenario.awaitInSync(b, false);
        scenario.cutFromCoordination(b);
        scenario.awaitUnregistered(b);
        scenario.heal(b);
        scenario.commit(3);
        scenario.runFor(2 * SECOND_NS);
        assertTrue(!scenario.isInSync(b), () -> "record=" + scenario.record());
        scenario.healCoordination(b);
        scenario.awaitInSync(b, true);
    }

    // CP-15: the reply to a registration is lost. The broker finds itself registered, keeps that incarnation and takes
    // the role assigned to it.
    @Test
    void shouldKeepItsIncarnationWhenTheRegistrationReplyIsLost(Scenario scenario) {
        SimBroker late = scenario.replica(0, scenario.leader());
        scenario.kill(late);
        scenario.awaitInSync(late, false);
        scenario.awaitUnregistered(late);
        scenario.start(late);
        scenario.cluster
                .store()
                .faults()
                .dropReply(scenario.process(late).coordination.inner(), 1);
        scenario.awaitRegistered(late);
        SeenBroker first = scenario.cluster.oracle().lastIncarnation(late.id);
        assertTrue(first != null && !scenario.isInSync(late));
        scenario.commit(3);

        scenario.awaitInSync(late, true);

        assertEquals(first, scenario.cluster.oracle().lastIncarnation(late.id));
    }

    // F33: a batch is corrupted in transit. It is rejected, and its retry is stored.
    @Test
    void shouldStoreTheRetryOfACorruptBatch(Scenario scenario) {
        scenario.commit(2);
        scenario.cluster.network().corrupt(scenario.client.machine.host, scenario.leader().machine.host, 1);
        Sent sent = scenario.send(1)[0];
        scenario.await("an outcome", () -> sent.outcome != Outcome.PENDING);
        assertEquals(Outcome.OK, sent.outcome);
        assertEquals(0, scenario.cluster.network().corruptionsLeft());
        scenario.commit(3);
        scenario.end();
        assertEquals(6, scenario.model().committedEnd());
    }
}
