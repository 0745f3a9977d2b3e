package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.util.Set;

/** Power failures and the durability of flushed records. */
final class PowerScenarios {
    // One ISR member has not seen the new durability and has flushed nothing.
    @Setup(fsynced = true)
    void shouldNotReportFsyncedBeforeEveryMemberHasFlushed(Scenario scenario) {
        scenario.alter("durability", "REPLICATED");
        scenario.await(
                "durability is REPLICATED", () -> scenario.record().durability().equals("REPLICATED"));
        scenario.commit(7);
        SimBroker leader = scenario.leader();
        SimBroker controller = scenario.controller();
        SimBroker member = controller == leader ? scenario.replica(0, leader) : scenario.replica(0, leader, controller);
        scenario.isolate(member);
        scenario.alter("durability", "FSYNCED");
        scenario.await("on the way", () -> scenario.record().durability().equals("FSYNCING"));
        scenario.runFor(Scenario.SECOND_NS);
        Scenario.demand("I-08", scenario.record().durability().equals("FSYNCING"), "one disk is missing");
        assertTrue(scenario.isInSync(member));
        scenario.heal(member);
        scenario.await("durability is FSYNCED", () -> scenario.record().fsynced());
        scenario.commit(3);
    }

    // D-05: a second fsync would succeed without writing the pages of the failed one.
    @Setup(fsynced = true)
    void shouldNotRetryAFailedFsync(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.runFor(SECOND_NS);
        a.disk()
                .failNth(
                        FaultyFileSystem.Call.FORCE,
                        file -> file.toString().endsWith(".log"),
                        1,
                        new IOException("injected: force"));
        scenario.send(5);
        scenario.runFor(2 * SECOND_NS);
        scenario.powerOff(a);
        scenario.restart(a);
        scenario.commit(1);
    }

    // D-07: power fails after a clean shutdown.
    void shouldFlushEverythingInACleanShutdown(Scenario scenario) {
        SimBroker b = scenario.replica(0, scenario.leader());
        scenario.commit(7);
        b.beginClose(() -> {});
        scenario.await("B has stopped", () -> !b.isRunning());
        scenario.powerOff(b);
        scenario.restart(b);
        scenario.awaitInSync(b, true);
    }

    // I-08: power fails after the high watermarks were checkpointed. After the unclean election, the old checkpoint
    // must not commit new records.
    void shouldNotCommitNewRecordsFromAStaleHighWatermarkCheckpoint(Scenario scenario) {
        scenario.alter("unclean.leader.election.enable", "true");
        SimBroker a = scenario.replica(0);
        scenario.commit(7);
        a.beginClose(() -> {});
        scenario.await("A has stopped", () -> !a.isRunning());
        scenario.restart(a);
        scenario.awaitInSync(a, true);
        scenario.commit(33);
        scenario.runFor(6 * SECOND_NS);
        scenario.cluster.brokers().forEach(scenario::powerOff);
        scenario.cluster.brokers().stream().filter(each -> each != a).forEach(scenario::start);
        scenario.runFor(4 * SECOND_NS);
        scenario.start(a);
        scenario.await("records are lost", () -> scenario.model().committedEnd() == 7);
        assertEquals(a, scenario.leader());
        scenario.isolate(a);
        scenario.appendAtLeader();
        scenario.kill(a);
        scenario.restart(a);
        scenario.awaitLeader(a);
        scenario.heal(a);
        scenario.commit(1);
    }

    // I-17: only A survives. It missed an epoch, and has other records at offsets that a consumer has read.
    void shouldReportALossFromWhereTheLogsDiverge(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(5);
        scenario.isolate(a);
        scenario.appendAtLeader(2);
        scenario.kill(a);
        scenario.awaitOtherLeader(a);
        scenario.commit(3);
        scenario.await("all is read", () -> scenario.client.positionOf(0) == 8);
        scenario.kill(b);
        scenario.kill(c);
        scenario.heal(a);
        scenario.restart(a);
        scenario.await(
                "A is alone",
                () -> scenario.cluster.oracle().registered().keySet().equals(Set.of(a.id)));
        var unused = scenario.client.client().electUnclean(SimClient.TOPIC);
        scenario.awaitLeader(a);
        scenario.start(b);
        scenario.start(c);
        scenario.await("the consumer is told", () -> scenario.hasReached("consumer notified of lost records"));
        scenario.commit(1);
    }
}
