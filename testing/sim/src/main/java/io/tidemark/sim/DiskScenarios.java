package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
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
