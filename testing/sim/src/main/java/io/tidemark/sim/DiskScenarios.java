package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** A disk fails under a live broker: other replicas take over, and the replica recovers without a restart. */
final class DiskScenarios {
    // ST-07, CP-11 c: one fsync of the leader's log fails.
    @Setup(fsynced = true)
    void shouldFailOverAndBackWhenTheLeaderLogFails(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker.BrokerProcess process = scenario.process(leader);
        scenario.commit(5);
        fail(scenario, leader, Call.FORCE);
        scenario.send(3);
        scenario.awaitOtherLeader(leader);
        scenario.commit(5);

        scenario.awaitInSync(leader, true);
        assertEquals(process, scenario.process(leader));
        assertTrue(!leader.hasFailed());
        scenario.commit(3);
    }

    // R7f: the fsyncs fail on shared storage. The disk of the replica that is elected last never recovers.
    @Setup(fsynced = true)
    void shouldContinueWithTheReplicasWhoseFsyncsWorkAgain(Scenario scenario) {
        scenario.commit(5);
        scenario.cluster.brokers().forEach(broker -> failEveryFsync(scenario, broker));
        scenario.send(3);
        scenario.runFor(2 * Scenario.SECOND_NS);
        SimBroker dead = scenario.leader();
        for (SimBroker broker : scenario.cluster.brokers()) {
            dropUnwrittenPages(broker);
            if (broker != dead) {
                broker.disk().heal();
            }
        }
        scenario.commit(5);
        assertTrue(!scenario.isInSync(dead));
        assertTrue(!scenario.record().isLossy());
    }

    // R7f: a follower's fsyncs keep failing, and its report of that does not reach the leader.
    @Setup(fsynced = true)
    void shouldCommitAtOnceWithoutAFollowerWhoseFsyncsFail(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader, scenario.controller());
        scenario.commit(5);
        scenario.runFor(Scenario.SECOND_NS);
        failEveryFsync(scenario, follower);
        scenario.cluster.network().cut(follower.machine.host, leader.machine.host);
        History.Sent sent = scenario.send(1)[0];
        scenario.runFor(Scenario.SECOND_NS);
        Scenario.demand("L-02", sent.outcome == History.Outcome.OK, "it needs no timeout: " + scenario.record());
    }

    // R7f, D-05: the only replica writes its unflushed records again, so that they survive a later power failure.
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1, fsynced = true)
    void shouldContinueAloneAfterAFailedFsync(Scenario scenario) {
        SimBroker only = scenario.leader();
        scenario.commit(5);
        fail(scenario, only, Call.FORCE);
        scenario.commit(200);
        scenario.powerOff(only);
        scenario.restart(only);
        scenario.commit(1);
    }

    // R7f: the only replica of a REPLICATED topic has lost acknowledged records with the pages of a failed fsync.
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1)
    void shouldStayOfflineIfAcknowledgedRecordsCannotBeWrittenAgain(Scenario scenario) {
        SimBroker only = scenario.leader();
        scenario.commit(50);
        failBackgroundFlush(scenario, only);
        dropUnwrittenPages(only);
        scenario.runFor(10 * Scenario.SECOND_NS);
        Scenario.demand("I-01", scenario.record().entryOf(only.id) == 0, "it is marked: " + scenario.record());
        scenario.await("a reply", scenario.client.client().electUnclean(SimClient.TOPIC)::isDone);
        scenario.await("it leads", () -> scenario.log(only).role.equals("LEADER"));
    }

    /** Returns when the log has failed. */
    static void failBackgroundFlush(Scenario scenario, SimBroker broker) {
        fail(scenario, broker, Call.FORCE);
        scenario.alter("flush.ms", "100");
        scenario.await("the fsync fails", () -> !broker.disk().isFaultPending());
    }

    static void failEveryFsync(Scenario scenario, SimBroker broker) {
        broker.disk().failAll(Call.FORCE, DiskScenarios::isLog, new IOException("injected: force"));
        scenario.cluster.oracle().onDiskFault(broker);
    }

    static void dropUnwrittenPages(SimBroker broker) {
        try {
            broker.disk().dropUnwrittenPages();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // D-10: an isolated leader exceeds its retention size with uncommitted records.
    void shouldApplyRetentionOnlyToCommittedRecords(Scenario scenario) {
        SimBroker a = scenario.leadAsTheController();
        scenario.alter("retention.bytes", "1000");
        scenario.commit(5);
        // The followers are cut from each other too, or one of them would take over.
        scenario.cluster.brokers().forEach(scenario::isolate);
        for (int i = 0; i < 20; i++) {
            scenario.appendAtLeader(150);
        }
        scenario.runFor(40 * Scenario.SECOND_NS);
        assertEquals(0, scenario.log(a).start);
        // Retention would otherwise delete the records as soon as they commit, before the consumer has them.
        scenario.alter("retention.bytes", "-1");
        scenario.heal(a);
        scenario.commit(1);
        scenario.runFor(2 * Scenario.SECOND_NS);
        scenario.alter("retention.bytes", "1000");
        scenario.await("the beginning is deleted", () -> scenario.log(a).start > 0);
    }

    static void fail(Scenario scenario, SimBroker broker, Call call) {
        broker.disk().failNth(call, DiskScenarios::isLog, 1, new IOException("injected: " + call));
        scenario.cluster.oracle().onDiskFault(broker);
    }

    static boolean isLog(Path file) {
        Path directory = file.getParent();
        return file.toString().endsWith(".log")
                && directory != null
                && directory.getFileName().toString().startsWith(SimClient.TOPIC);
    }
}
