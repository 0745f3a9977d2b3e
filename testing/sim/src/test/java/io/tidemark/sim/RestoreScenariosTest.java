package io.tidemark.sim;

import static io.tidemark.sim.RestoreScenarios.awaitReason;
import static io.tidemark.sim.RestoreScenarios.awaitRepair;
import static io.tidemark.sim.RestoreScenarios.backUpBefore;
import static io.tidemark.sim.RestoreScenarios.restoreRunningCluster;
import static io.tidemark.sim.RestoreScenarios.restoreStoppedCluster;
import static io.tidemark.sim.RestoreScenarios.restoreWithLaggingReplica;
import static io.tidemark.sim.RestoreScenarios.restoreWithNewDisk;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.partition.StoreRollback;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link RestoreScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
final class RestoreScenariosTest {
    @Test
    void shouldRepairAStoreThatLacksATopic(Scenario scenario) {
        restoreStoppedCluster(
                scenario,
                () -> scenario.await("created", scenario.client.client().createTopic("later", 1, 3, 2, false)::isDone));
        assertTrue(scenario.cluster.oracle().admin().exists("later"));
    }

    @Test
    void shouldNeedNoConsentForANewDiskIfMinIsrCoversIt(Scenario scenario) {
        restoreWithNewDisk(scenario);
        awaitRepair(scenario);
        assertEquals(-1, scenario.record().lossEpoch());
    }

    @Test
    void shouldRepairAlthoughOneDiskAcceptsNoNewIncarnation(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1"));
        scenario.replica(0, scenario.leader())
                .disk()
                .failAll(
                        FaultyFileSystem.Call.FORCE,
                        file -> file.toString().contains("tidemark.properties"),
                        new IOException("injected"));
        restoreRunningCluster(scenario, backup);
        awaitRepair(scenario);
        scenario.commit(5);
        assertEquals(-1, scenario.record().lossEpoch());
    }

    @Test
    void shouldCompareTheLogsOfALostBrokerThatReturns(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("min.isr", "1"));
        SimBroker lost = scenario.replica(0, scenario.leader());
        scenario.kill(lost);
        restoreRunningCluster(scenario, backup);
        awaitRepair(scenario);
        assertTrue(scenario.record().isHeld());
        RestoreFaults.decide(scenario.cluster, Set.of(lost.id));
        scenario.commit(5);

        scenario.start(lost);
        scenario.awaitInSync(lost, true);
        assertEquals(1, scenario.cluster.oracle().repairs().repairs());
        scenario.commit(5);
    }

    @Test
    void shouldNotRepeatAnIncarnationOfALostBroker(Scenario scenario) {
        SimBroker lost = scenario.replica(0, scenario.leader());
        StoreBackup backup = backUpBefore(scenario, () -> {
            scenario.kill(lost);
            scenario.restart(lost);
        });
        scenario.kill(lost);
        restoreRunningCluster(scenario, backup);
        awaitRepair(scenario);

        scenario.replaceDisk(lost);

        // The inventory has used incarnation 3.
        assertEquals(4, scenario.cluster.oracle().lastIncarnation(lost.id).incarnation());
    }

    // I-02: the oracle cannot load its model while an ISR member's new process has not opened its log.
    @Test
    void shouldModelTheLogsAgainOnlyOnceARestartedMemberServes(Scenario scenario) {
        RollbackTopic topic = RollbackTopic.underLoad(scenario.cluster);
        RepairRules rules = scenario.cluster.oracle().repairs();
        SimBroker restarted = scenario.replica(0, scenario.leader());
        scenario.commit(5);
        rules.beginSplit();
        restarted.kill();
        scenario.start(restarted);

        scenario.await("a full ISR", topic::isSettled);
        rules.endSplit();

        assertEquals(5, scenario.log(restarted).end());
        scenario.commit(5);
    }

    // R17, K-08: the broker has reported with an empty disk, so its checkpoint in the store has started again.
    @Test
    void shouldRepairAgainIfADiskReturnsThatTheRepairHasNotSeen(Scenario scenario) {
        SimBroker replaced = scenario.replica(0, scenario.leader());
        for (int i = 0; i < 8; i++) {
            scenario.alter("retention.ms", "98765432" + i);
            scenario.runFor(Scenario.SECOND_NS / 10);
        }
        Path original = replaced.backUp();
        restoreWithNewDisk(scenario);
        awaitRepair(scenario);
        scenario.awaitInSync(replaced, true);
        scenario.commit(5);

        scenario.kill(replaced);
        scenario.cluster.oracle().onDirectoryReplaced(replaced);
        replaced.restore(original);
        scenario.start(replaced);

        scenario.await(
                "another repair", () -> scenario.cluster.oracle().repairs().repairs() == 2);
        scenario.awaitInSync(replaced, true);
        scenario.commit(5);
        assertEquals(-1, scenario.record().lossEpoch());
    }

    // R41, C-10: the absent broker could repair a second restore alone, so the random faults must wait for it.
    @Test
    void shouldExpectRepeatedEpochsFromAnAbsentBrokerThatCanRepairAlone(Scenario scenario) {
        RepairRules repairs = scenario.cluster.oracle().repairs();
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1"));
        SimBroker absent = scenario.replica(0, scenario.leader());
        scenario.kill(absent);
        restoreRunningCluster(scenario, backup);
        awaitRepair(scenario);
        scenario.commit(5);
        assertFalse(repairs.mayRepeatEpochs());

        scenario.alter("min.isr", "3");
        scenario.await("the new min ISR", () -> scenario.record().minIsr() == 3);
        assertTrue(repairs.mayRepeatEpochs());

        scenario.restart(absent);
        assertFalse(repairs.mayRepeatEpochs());
    }

    // The limit of R39 applies to any compacted topic. A later value replaces all that the lagging replica has.
    @Test
    @Tag("slow")
    @Setup(brokers = 2, replicationFactor = 2, minIsr = 1)
    void shouldAskIfCompactionLeavesNoSampleOfALaggingReplica(Scenario scenario) {
        AdminModel admin = scenario.cluster.oracle().admin();
        restoreAfterCompaction(scenario, NewTopic.builder("latest"));
        assertTrue(admin.stateOf("latest", 0).isHeld());

        scenario.end();

        assertEquals(0, admin.stateOf("latest", 0).lossFrom());
    }

    // R39, L-20: recovery.quorum=majority raises the partition's min ISR to 2 of 3 replicas, which allows no second
    // ISR. The repair goes by the topic's min ISR of 1, so it asks all the same.
    @Test
    @Tag("slow")
    @Setup(minIsr = 1, fsynced = true)
    void shouldAskAfterCompactionIfOnlyTheTopicsMinIsrAllowsTwoIsrs(Scenario scenario) {
        AdminModel admin = scenario.cluster.oracle().admin();
        restoreAfterCompaction(scenario, NewTopic.builder("latest").setting("recovery.quorum", "majority"));
        scenario.await("the raised min ISR", () -> admin.stateOf("latest", 0).minIsr() == 2);
        assertTrue(admin.stateOf("latest", 0).isHeld());

        scenario.end();

        assertEquals(0, admin.stateOf("latest", 0).lossFrom());
    }

    /** Creates the topic "latest". A replica has only offset 0, which the leader compacts away before the restore. */
    private static void restoreAfterCompaction(Scenario scenario, NewTopic.Builder latest) {
        AdminModel admin = scenario.cluster.oracle().admin();
        scenario.cluster.createTopic(latest.partitions(1)
                .setting("cleanup.policy", "compact")
                .setting("segment.ms", "1000")
                .setting("min.cleanable.dirty.ratio", "0"));
        Producer producer = scenario.client
                .client()
                .producer(ProducerConfig.builder().blockTimeout(Duration.ZERO).build());
        scenario.client.client().follow("latest");
        scenario.await("the metadata", () -> scenario.client.client().partitions("latest") != null);
        Runnable put = () -> {
            CompletableFuture<Boolean> stored = new CompletableFuture<>();
            producer.send("latest", 0, new byte[1], new byte[1], (at, failure) -> stored.complete(failure == null));
            scenario.await("the acknowledgement", () -> stored.getNow(false));
        };
        put.run();
        SimBroker leader =
                scenario.cluster.broker(admin.stateOf("latest", 0).leader().broker());
        restoreWithLaggingReplica(scenario, scenario.replica(0, leader), () -> {
            put.run();
            scenario.await(
                    "the compaction",
                    () -> leader.batchesOf("latest-0").stream()
                            .noneMatch(
                                    batch -> batch.base() == 0 && !batch.ids().isEmpty()));
        });
    }

    // I-08: an unclean election keeps 5 of 10 committed records. The stalled leader then commits offset 10 by a fetch
    // from before the election. The repair chooses its log, and it leads alone with its stored high watermark of 11.
    @Test
    void shouldRegainALateCommitIfARepairUndoesAnUncleanElection(Scenario scenario) {
        SimBroker stalled = scenario.leader();
        SimBroker follower = scenario.replica(0, stalled);
        SimBroker unclean = scenario.replica(1, stalled);
        scenario.commit(5);
        scenario.kill(unclean);
        scenario.awaitInSync(unclean, false);
        scenario.commit(5);
        StoreBackup backup = StoreBackup.of(scenario.cluster);

        // The cut holds back the fetch that acknowledges offset 10. Only the leader gets offset 11, so that the
        // follower stays out of the repaired ISR.
        scenario.client.send(false);
        scenario.stepUntil("the follower's copy", () -> scenario.log(follower).end() == 11);
        scenario.cut(stalled, follower);
        scenario.appendAtLeader();
        scenario.process(stalled).pause(60 * Scenario.SECOND_NS);
        scenario.process(follower).pause(60 * Scenario.SECOND_NS);
        scenario.cutFromCoordination(stalled);
        scenario.cutFromCoordination(follower);
        scenario.heal(stalled, follower);
        scenario.cut(stalled, unclean);
        scenario.restart(unclean);
        scenario.awaitUnregistered(stalled);
        scenario.awaitUnregistered(follower);
        scenario.await("a reply", scenario.client.client().electUnclean(SimClient.TOPIC)::isDone);
        scenario.await("the loss", () -> scenario.model().committedEnd() == 5);
        assertEquals(10, scenario.log(stalled).highWatermark);

        // The oracle lets no client see a late commit (I-10, I-18).
        scenario.cutClient(stalled);
        scenario.process(stalled).resume();
        scenario.await("the late commit", () -> scenario.log(stalled).highWatermark == 11);
        // The broker checkpoints its high watermark.
        scenario.runFor(6 * Scenario.SECOND_NS);
        scenario.kill(stalled);
        scenario.kill(follower);
        scenario.heal(stalled, unclean);
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, unclean, "waits for brokers");
        scenario.start(stalled);
        scenario.start(follower);
        scenario.stepUntil("the regained records", () -> scenario.model().committedEnd() > 5);

        assertEquals(11, scenario.model().committedEnd());
        assertEquals(1, scenario.record().isr().size());
    }

    /** Broker 1 writes the result. */
    @Test
    @Tag("slow")
    void shouldFinishAfterACrashAtAnyWriteOfTheRepair() {
        boolean isRepaired = false;
        for (int writes = 1; !isRepaired; writes++) {
            try (Scenario scenario = new Scenario(2, 2, 2)) {
                restoreRunningCluster(scenario, backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1")));
                for (int i = 0; i < writes; i++) {
                    var before = Map.copyOf(scenario.cluster.store().entries());
                    scenario.stepUntil(
                            "a write",
                            () -> !before.equals(scenario.cluster.store().entries()));
                }
                isRepaired = !scenario.cluster.oracle().repairs().isRolledBack();
                scenario.powerOff(scenario.cluster.broker(1));
                scenario.end();
                assertEquals(-1, scenario.record().lossEpoch(), "writes=" + writes);
                assertEquals(1, scenario.record().leaderEpoch() / StoreRollback.REBUILD_EPOCH_MARGIN);
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldRepairAnOlderStoreAmongOtherFaults() {
        SimResult result = SimRun.of(1, "ROLL_BACK_STORE KILL_LEADER LOSE_REPLY MOVE", false)
                .run();

        assertNull(result.violation(), "seed=1");
        assertTrue(result.sometimes().containsKey(RepairRules.REPAIRED));
    }
}
