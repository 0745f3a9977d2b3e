package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.pipeline.LaneView.ReplicaView;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupsTopic;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * R17: a broker crashes after the store's backup, and starts first after the restore. It then leads alone, with a log
 * that ends before the readers' positions. The repair keeps every record, so no reader may go back.
 */
final class StaleLeaderScenarios {
    private static final int GROUP_PARTITION = GroupsTopic.partitionOf(GroupScenarios.GROUP);

    // T-02: the copier's last record has the epoch in which the stale broker leads, so its position is out of range.
    void shouldCopyOnceIfAStaleFormerLeaderStartsFirst(Scenario scenario) {
        TransactionWorkload workload = new TransactionWorkload(scenario.cluster);
        // The reader of the copies would fail before the copier does.
        workload.reader.pause(40 * SECOND_NS);
        copy(scenario, workload, scenario.leader());
    }

    // T-02, T-03: the stale broker ends the epoch of a reader's last record earlier, so that record seems lost.
    void shouldCopyOnceIfAStaleFormerFollowerStartsFirst(Scenario scenario) {
        copy(scenario, new TransactionWorkload(scenario.cluster), scenario.replica(0, scenario.leader()));
    }

    void shouldRewindNoGroupIfAStaleBrokerStartsFirst(Scenario scenario) {
        GroupWorkload group = new GroupWorkload(scenario.cluster, Scenario.SEED);
        group.replaceWorkers();
        RollbackTopic topic = startFirst(scenario, scenario.leader(), group::awaitCommits);
        group.finish();
        topic.checkReportedLoss();
    }

    void shouldReportNoLossIfAStaleBrokerStartsFirst(Scenario scenario) {
        Runnable awaitReader = () -> scenario.await(
                "all is read",
                () -> scenario.client.positionOf(0) == scenario.model().committedEnd());
        startFirst(scenario, scenario.replica(0, scenario.leader()), awaitReader)
                .checkReportedLoss();
    }

    // G-01: the stale broker has the group's offset 20, and not its offset 30.
    void shouldReturnNoOldOffsetsIfAStaleCoordinatorStartsFirst(Scenario scenario) {
        SimBroker stale = GroupScenarios.coordinator(scenario, commitAll(scenario));
        startFirst(scenario, stale, () -> commitAndAwaitCheckpoint(scenario), () -> {
            scenario.await("a stale coordinator that takes its whole log for committed", () -> {
                ReplicaView log = groupLog(scenario, stale);
                return log != null && log.role().equals("LEADER") && log.highWatermark() == log.logEndOffset();
            });
            var read = scenario.client.client().group(new GroupRequest.FetchOffsets(GroupScenarios.GROUP));
            scenario.runFor(4 * SECOND_NS);
            demand("G-01", !read.isDone(), "the read of offsets waits for the other brokers");
        });
        demand("G-01", GroupScenarios.committed(scenario) == 30, "the last commit is back");
    }

    /**
     * A coordinator holds a read until its high watermark reaches its log end. After a restart below min ISR, the high
     * watermark stays at its checkpoint. With an older checkpoint, the read would therefore wait even without R17a.
     */
    private static void commitAndAwaitCheckpoint(Scenario scenario) {
        SimBroker coordinator = GroupScenarios.coordinator(scenario, commitAll(scenario));
        long end = Objects.requireNonNull(groupLog(scenario, coordinator)).logEndOffset();
        String entry = GroupsTopic.NAME + " " + GROUP_PARTITION + " " + end;
        Path checkpoint = Path.of("replication-offset-checkpoint");
        scenario.await(
                "a checkpoint that covers the commit",
                () -> coordinator.textOf(checkpoint).lines().anyMatch(entry::equals));
    }

    private static @Nullable ReplicaView groupLog(Scenario scenario, SimBroker broker) {
        return broker.replicas(scenario.cluster.oracle().admin().idOf(GroupsTopic.NAME)).stream()
                .filter(view -> view.partition() == GROUP_PARTITION)
                .findFirst()
                .orElse(null);
    }

    private static GroupReply commitAll(Scenario scenario) {
        return GroupScenarios.ask(
                scenario,
                GroupScenarios.commit(
                        scenario, Membership.NONE, scenario.model().committedEnd()));
    }

    private static void copy(Scenario scenario, TransactionWorkload workload, SimBroker stale) {
        workload.addWorker(new SplittableRandom(Scenario.SEED));
        RollbackTopic topic = startFirst(scenario, stale, workload::awaitOffsets);
        workload.finish();
        topic.checkReportedLoss();
    }

    private static RollbackTopic startFirst(Scenario scenario, SimBroker stale, Runnable awaitReaders) {
        return startFirst(scenario, stale, awaitReaders, () -> scenario.runFor(4 * SECOND_NS));
    }

    /** Returns once the store is repaired and all brokers are in sync. */
    private static RollbackTopic startFirst(
            Scenario scenario, SimBroker stale, Runnable awaitReaders, Runnable whileAlone) {
        SimCluster cluster = scenario.cluster;
        RollbackTopic topic = RollbackTopic.underLoad(cluster);
        scenario.commit(20);
        awaitReaders.run();
        scenario.runFor(2 * SECOND_NS);
        StoreBackup backup = StoreBackup.of(cluster);
        scenario.kill(stale);
        scenario.awaitInSync(stale, false);
        scenario.commit(10);
        awaitReaders.run();

        List<SimBroker> others = List.of(scenario.replica(0, stale), scenario.replica(1, stale));
        others.forEach(scenario::kill);
        cluster.oracle().repairs().beginSplit();
        RestoreScenarios.restoreRunningCluster(scenario, backup);
        scenario.start(stale);
        scenario.await("the stale leader", () -> topic.state().isr().size() == 1);
        whileAlone.run();
        others.forEach(scenario::start);
        RestoreScenarios.awaitRepair(scenario);

        scenario.await("a full ISR of " + topic, topic::isSettled);
        demand("C-10", !cluster.hasDeclaredLoss(), "the repair keeps every record");
        cluster.oracle().repairs().endSplit();
        topic.commit();
        return topic;
    }
}
