package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** F49, R17, R38: the coordination store is rolled back to an earlier revision, and the brokers repair it. */
final class RestoreScenarios {
    void shouldRepairAStoreWithAnOlderIsr(Scenario scenario) {
        restoreStoppedCluster(scenario, () -> {
            SimBroker stale = scenario.replica(0, scenario.leader(), scenario.controller());
            scenario.kill(stale);
            scenario.awaitInSync(stale, false);
        });
    }

    void shouldRepairAStoreWithAnOlderRetention(Scenario scenario) {
        restoreStoppedCluster(scenario, () -> scenario.alter("retention.ms", "987654321"));
        demand("C-10", scenario.cluster.store().text("/brokers/topics/t/topic").contains("987654321"), "the setting");
    }

    /** The broker without a replica has no checkpoint for the change. */
    @Setup(replicationFactor = 2)
    void shouldFindARollbackByTheLatestPartitionState(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("min.isr", "1"));
        scenario.record().assignment().forEach(id -> scenario.cutFromCoordination(scenario.cluster.broker(id)));
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, spare(scenario), "waits for brokers");
    }

    @Setup(replicationFactor = 2)
    void shouldWaitOnlyBrieflyForABrokerWithoutKnownReplicas(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("min.isr", "1"));
        SimBroker spare = spare(scenario);
        scenario.kill(spare);
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, scenario.leader(), "brokers without replicas");
        scenario.runFor(5 * SECOND_NS);
        demand("C-10", scenario.cluster.oracle().repairs().isRolledBack(), "the repair waits");
        awaitRepair(scenario);
        scenario.commit(5);
    }

    void shouldFinishWithoutAWriterThatHasStopped(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1"));
        restoreRunningCluster(scenario, backup);
        SimStore store = scenario.cluster.store();
        scenario.stepUntil(
                "all reports",
                () -> IntStream.of(1, 2, 3)
                        .allMatch(
                                id -> store.text("/brokers/reports/" + id).endsWith(store.text(SimStore.CLUSTER_ID))));
        scenario.kill(scenario.cluster.broker(1));
        awaitRepair(scenario);
        scenario.commit(5);
    }

    /** The store lists only one broker, like a backup from before the others joined. */
    @Setup(replicationFactor = 1, minIsr = 1)
    void shouldWaitForBrokersThatOnlyADiskRemembers(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1"));
        SimBroker leader = scenario.leader();
        backup.entries().keySet().removeIf(key -> key.path().matches("/brokers/incarnations/[^" + leader.id + "]"));
        scenario.cluster.brokers().forEach(scenario::kill);
        restoreRunningCluster(scenario, backup);
        scenario.start(leader);
        awaitReason(scenario, leader, "waits for brokers");
    }

    /** The sessions survive, and the broker without a replica has no evidence. */
    @Setup(replicationFactor = 2)
    void shouldCallRegisteredBrokersIntoARepair(Scenario scenario) {
        scenario.cluster.oracle().repairs().restore(backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1")));
        awaitRepair(scenario);
    }

    void shouldIgnoreTheReportsOfAnEarlierRepair(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("min.isr", "1"));
        SimBroker first = scenario.cluster.broker(1);
        scenario.kill(first);
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, scenario.cluster.broker(2), "brokers [1]");
        StoreBackup duringRepair = backUpBefore(scenario, () -> {
            scenario.start(first);
            awaitRepair(scenario);
        });
        scenario.cutFromCoordination(scenario.cluster.broker(2));
        scenario.cutFromCoordination(scenario.cluster.broker(3));
        restoreRunningCluster(scenario, duringRepair);
        awaitReason(scenario, first, "brokers [2, 3]");
    }

    void shouldNotBringBackATopicWhoseDeletionABrokerHasMissed(Scenario scenario) {
        scenario.await("created", scenario.client.client().createTopic("old", 1, 3, 2, false)::isDone);
        SimBroker absent = scenario.replica(0, scenario.leader(), scenario.controller());
        StoreBackup backup = backUpBefore(scenario, () -> {
            scenario.kill(absent);
            scenario.awaitUnregistered(absent);
            scenario.await("deleted", scenario.client.client().deleteTopic("old")::isDone);
        });
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, scenario.leader(), "brokers [" + absent.id + "]");
        scenario.start(absent);
        awaitRepair(scenario);
        demand("C-10", !scenario.cluster.oracle().admin().exists("old"), "the topic stays deleted");
    }

    @Setup(brokers = 2, replicationFactor = 2, minIsr = 1)
    void shouldAskIfALostDiskMayHaveHadTheOnlyCopy(Scenario scenario) {
        restoreWithNewDisk(scenario);
        awaitRepair(scenario);
        scenario.runFor(SECOND_NS);
        demand("C-10", scenario.record().isHeld(), "the partition waits for consent");
        RestoreFaults.decide(scenario.cluster, Set.of());
    }

    /** Broker 3 has the only copy of a record of another topic, and the operator gives that broker up. */
    void shouldQuarantineOnlyTheLogThatHasDiverged(Scenario scenario) {
        RollbackTopic topic = RollbackTopic.create(scenario, "a", List.of(3, 1), 1);
        SimBroker first = scenario.cluster.broker(1);
        SimBroker third = scenario.cluster.broker(3);
        StoreBackup backup = backUpBefore(scenario, () -> scenario.kill(first));
        topic.commit();
        scenario.kill(third);
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, scenario.cluster.broker(2), "waits for brokers");
        scenario.start(first);
        awaitRepair(scenario);
        RestoreFaults.decide(scenario.cluster, Set.of(third.id));
        scenario.restart(third);
        demand("C-10", topic.hasStray(), "a stray log of " + topic);
    }

    /** Compaction removes the epoch's first batch, but both logs still have later ones that they sample. */
    @Setup(brokers = 2, replicationFactor = 2, minIsr = 1)
    void shouldNeedNoConsentIfASampleConfirmsACompactedReplica(Scenario scenario) {
        CompactionWorkload map = new CompactionWorkload(scenario.cluster);
        IntStream.of(0, 1, 2, 3, 4, 5).forEach(map::put);
        restoreWithLaggingReplica(
                scenario, scenario.cluster.broker(map.state().assignment().get(1)), () -> {
                    map.put(0);
                    map.await("the compaction", () -> map.count(map.leader(), 0) == 1);
                });
        scenario.end();
        demand("C-10", map.state().lossEpoch() < 0, "no loss is declared");
    }

    // K-08: only a copy of a directory whose checkpoint is above the store's may start a further repair.
    void shouldNotRepairAgainForAnOlderCopyOfADirectory(Scenario scenario) {
        restoreRunningCluster(scenario, backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1")));
        awaitRepair(scenario);
        scenario.commit(5);
        scenario.awaitIsrSize(3);
        scenario.runFor(SECOND_NS);
        SimBroker replaced = scenario.replica(0, scenario.leader());
        Path older = replaced.backUp();
        scenario.alter("retention.ms", "987654321");
        scenario.runFor(SECOND_NS);

        scenario.kill(replaced);
        scenario.cluster.oracle().onDirectoryReplaced(replaced);
        replaced.restore(older);
        scenario.awaitUnregistered(replaced);
        scenario.restart(replaced);
    }

    // I-08: a repair undoes an unclean election, and chooses a log with an uncommitted tail. Its broker keeps the high
    // watermark that it has stored, but the tail needs a commit.
    void shouldRegainOnlyCommittedRecordsIfARepairUndoesAnUncleanElection(Scenario scenario) {
        SimBroker longest = scenario.leader();
        SimBroker shorter = scenario.replica(0, longest);
        SimBroker unclean = scenario.replica(1, longest);
        scenario.commit(5);
        scenario.kill(unclean);
        scenario.awaitInSync(unclean, false);
        scenario.commit(5);
        // The brokers checkpoint their high watermarks.
        scenario.runFor(6 * SECOND_NS);
        StoreBackup backup = StoreBackup.of(scenario.cluster);
        scenario.kill(shorter);
        scenario.appendAtLeader();
        scenario.kill(longest);
        scenario.restart(unclean);
        scenario.awaitUnregistered(longest);
        scenario.awaitUnregistered(shorter);
        scenario.await("a reply", scenario.client.client().electUnclean(SimClient.TOPIC)::isDone);
        scenario.await("the loss", () -> scenario.model().committedEnd() == 5);

        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, unclean, "waits for brokers");
        List.of(longest, shorter).forEach(scenario::start);
        awaitRepair(scenario);
        scenario.awaitLeader(longest);
        demand("C-10", scenario.model().committedEnd() >= 10, "the repair keeps the discarded records");
    }

    // I-17: the new leader has committed other records, so the repair confirms the unclean election. The consumer
    // returns only after the repair.
    @Setup(brokers = 2, replicationFactor = 2, minIsr = 1)
    void shouldReportALossThatARepairDoesNotUndo(Scenario scenario) {
        SimBroker first = scenario.leader();
        SimBroker unclean = scenario.replica(0, first);
        SimClient reader = scenario.cluster.addClient();
        reader.open();
        scenario.commit(5);
        scenario.kill(unclean);
        scenario.commit(5);
        scenario.await("all is read", () -> reader.positionOf(0) == 10);
        reader.pause(60 * SECOND_NS);
        scenario.kill(first);
        scenario.restart(unclean);
        scenario.awaitUnregistered(first);
        scenario.await("a reply", scenario.client.client().electUnclean(SimClient.TOPIC)::isDone);
        scenario.restart(first);
        scenario.awaitInSync(first, true);
        scenario.commit(5);

        restoreRunningCluster(scenario, backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1")));
        awaitRepair(scenario);
        reader.resume();
    }

    /** The broker misses some writes, and is outside every ISR of the backup. It returns for the repair. */
    static void restoreWithLaggingReplica(Scenario scenario, SimBroker lagging, Runnable writes) {
        AdminModel admin = scenario.cluster.oracle().admin();
        // Its checkpoint must show that its records are committed. Otherwise they would be a reason to ask anyway.
        scenario.runFor(6 * SECOND_NS);
        scenario.kill(lagging);
        scenario.await(
                "the smaller ISRs", () -> admin.living().stream().allMatch(state -> state.entryOf(lagging.id) < 0));
        writes.run();
        restoreRunningCluster(scenario, backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1")));
        awaitReason(scenario, scenario.leader(), "brokers [" + lagging.id + "]");
        scenario.start(lagging);
        awaitRepair(scenario);
    }

    static void restoreWithNewDisk(Scenario scenario) {
        StoreBackup backup = backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1"));
        SimBroker replaced = scenario.replica(0, scenario.leader());
        scenario.kill(replaced);
        scenario.cluster.oracle().onDirectoryReplaced(replaced);
        replaced.wipe();
        restoreRunningCluster(scenario, backup);
        awaitReason(scenario, scenario.leader(), "brokers [" + replaced.id + "]");
        scenario.start(replaced);
    }

    /** Every broker that saw the change is killed, and must find that a backup lacks it. */
    static void restoreStoppedCluster(Scenario scenario, Runnable change) {
        scenario.commit(5);
        StoreBackup backup = backUpBefore(scenario, change);
        var running =
                scenario.cluster.brokers().stream().filter(SimBroker::isRunning).toList();
        running.forEach(scenario::kill);
        restoreRunningCluster(scenario, backup);
        running.forEach(scenario::start);
        scenario.runFor(SECOND_NS);
        scenario.end();
    }

    static StoreBackup backUpBefore(Scenario scenario, Runnable change) {
        scenario.runFor(SECOND_NS);
        StoreBackup backup = StoreBackup.of(scenario.cluster);
        change.run();
        scenario.commit(5);
        scenario.runFor(SECOND_NS);
        return backup;
    }

    static void restoreRunningCluster(Scenario scenario, StoreBackup backup) {
        RepairRules repairs = scenario.cluster.oracle().repairs();
        repairs.haveAllEvidence = true;
        repairs.endSessions();
        repairs.restore(backup);
    }

    static void awaitRepair(Scenario scenario) {
        scenario.await("the repair", () -> !scenario.cluster.oracle().repairs().isRolledBack());
    }

    /** Waits until the broker says why the repair cannot end. */
    static void awaitReason(Scenario scenario, SimBroker broker, String text) {
        int repairs = scenario.cluster.oracle().repairs().repairs();
        scenario.await(text, () -> {
            demand("C-10", scenario.cluster.oracle().repairs().repairs() == repairs, "the repair waits: " + text);
            return scenario.process(broker).observer.waitsFor.contains(text);
        });
    }

    private static SimBroker spare(Scenario scenario) {
        return scenario.cluster.brokers().stream()
                .filter(broker -> !scenario.record().isHolder(broker.id))
                .findFirst()
                .orElseThrow();
    }
}
