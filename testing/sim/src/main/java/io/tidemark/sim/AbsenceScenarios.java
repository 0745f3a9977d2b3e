package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.controller.OfflineReason;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.PartitionState;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** R40, R41: the store is repaired without broker 3, which returns later. */
final class AbsenceScenarios {
    void shouldResumeWithoutALossAndTruncateTheTailOfAnAbsentLeader() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 2, 3, 1, 2);
            run.backUp();
            run.scenario.isolate(run.third);
            topic.send();
            run.scenario.runFor(SECOND_NS / 10);
            run.third.kill();
            run.repair();
            topic.commit();
            run.bringBack();
            expectWhole(topic);
        }
    }

    /** Broker 2 crashes before it has checkpointed a high watermark that covers its tail. */
    void shouldHoldAPartitionIfNeitherOfTwoTailsIsKnownToBeCommitted() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = repairConflictingTails(run, 0);
            demand("C-10", topic.isHeld(), "waits: " + topic);
            run.bringBack();
            topic.check();
            demand("C-10", topic.state().lossEpoch() < 0, "no loss: " + topic);
        }
    }

    void shouldResumeWithTheCommittedOneOfTwoTails() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = repairConflictingTails(run, 6 * SECOND_NS);
            topic.commit();
            run.bringBack();
            expectWhole(topic);
        }
    }

    /** Broker 1 dies with an uncommitted record. The others commit records at its offset, and die some time later. */
    private static RollbackTopic repairConflictingTails(Absence run, long laterNs) {
        RollbackTopic topic = run.create("a", 2, 1, 2, 3);
        run.backUp();
        run.scenario.isolate(run.broker(1));
        topic.send();
        run.scenario.runFor(SECOND_NS / 10);
        run.broker(1).kill();
        run.scenario.heal(run.broker(1));
        topic.commit();
        run.scenario.runFor(laterNs);
        run.broker(2).kill();
        run.third.kill();
        run.repair();
        demand(
                "L-20",
                !topic.isHeld() || topic.hasUndecidedConflict(List.of(run.broker(1), run.broker(2))),
                "resumes with enough replicas: " + topic);
        return topic;
    }

    void shouldHoldOnlyThePartitionsThatNeedTheAbsentBroker() {
        try (Absence run = new Absence()) {
            RollbackTopic shared = run.create("shared", 1, 3, 1);
            run.backUp();
            RollbackTopic alone = run.create("alone", 1, 3);
            run.third.kill();
            run.repair();
            demand("C-10", shared.isHeld() && alone.isHeld(), "both wait: " + shared + ", " + alone);
            run.create("other", 2, 1, 2);
            run.bringBack();
            expectWhole(shared);
            expectWhole(alone);
            demand("C-10", !alone.entry().contains("retention"), "the topic's own settings: " + alone.entry());
        }
    }

    void shouldHoldAPartitionIfAnotherReplicaHasLostPower() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 2, 3, 1, 2);
            run.backUp();
            run.broker(1).writeBack();
            run.third.kill();
            run.broker(1).powerFail();
            run.repair();
            demand("C-10", topic.stateText().contains("may have lost power"), "waits: " + topic);
            run.bringBack();
            expectWhole(topic);
        }
    }

    void shouldNotResumeWithALogThatWasLostWhileItWasHeld() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 1, 1, 3);
            run.backUp();
            run.third.kill();
            topic.commit();
            run.repair();
            run.broker(1).kill();
            run.broker(1).deleteLog("a-0");
            run.scenario.start(run.broker(1));
            run.scenario.runFor(SECOND_NS);
            run.bringBack();
            demand("C-10", topic.isHeld(), "needs consent: " + topic);
            RestoreFaults.decide(run.scenario.cluster, Set.of());
            topic.check();
        }
    }

    /** Only broker 3 knows of the lower min ISR, and it keeps running. */
    void shouldDeclareALossAndKeepTheResumedHistoryAtAReturn() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 2, 3, 1, 2);
            run.backUp();
            run.leaveThirdAlone();
            run.scenario.await("altered", run.client.alterTopic("a", Map.of("min.isr", "1"))::isDone);
            topic.commit();
            run.scenario.cutFromCoordination(run.third);
            run.repair();
            topic.commit();
            demand("C-10", topic.state().lossEpoch() < 0, "no loss yet: " + topic);

            run.bringBack();
            demand("C-10", topic.check().equals(List.of(1L)) && topic.hasStray(), "one record is set aside");
            demand("C-10", topic.state().lossFrom() == 1, "the offset of the loss: " + topic);
        }
    }

    /** Broker 1 misses a reassignment away from it, and writes a second history. */
    void shouldDeleteNoLogOfAHeldPartition() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 1, 3, 1);
            StoreBackup backup = StoreBackup.of(run.scenario.cluster);
            run.broker(1).kill();
            run.scenario.await("a reply", run.client.reassign("a", 0, List.of(3, 2))::isDone);
            run.scenario.await("the move", () -> !topic.state().isHolder(1));
            topic.commit();
            topic.commit();
            run.scenario.runFor(SECOND_NS);
            topic.killClients();
            // A clean stop saves the high watermark, so the repair chooses this log.
            run.broker(2).beginClose(() -> {});
            run.scenario.await("the stop", () -> !run.broker(2).isRunning());
            run.third.kill();
            RestoreScenarios.restoreRunningCluster(run.scenario, backup);
            run.scenario.start(run.broker(1));
            topic.addClient();
            topic.commit();
            run.scenario.start(run.broker(2));
            RestoreScenarios.awaitRepair(run.scenario);
            run.bringBack();
            demand("C-10", topic.isHeld() && run.broker(1).logs().contains("a-0"), "both histories wait: " + topic);
            RestoreFaults.decide(run.scenario.cluster, Set.of());
            demand("C-10", topic.check().equals(List.of(3L)), "one record is lost");
            // Broker 1 is no longer a replica, so the check does not wait for it.
            demand("C-10", run.scenario.cluster.await(10 * SECOND_NS, topic::hasStray), "that record is set aside");
        }
    }

    /** No log of broker 3 was ever flushed. */
    void shouldDeclareALossIfTheAbsentBrokerHasLostTheOnlyCopy() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 2, 3, 1, 2);
            RollbackTopic safe = run.create("safe", 2, 3, 1, 2);
            run.backUp();
            run.leaveThirdAlone();
            run.scenario.await("altered", run.client.alterTopic("a", Map.of("min.isr", "1"))::isDone);
            topic.commit();
            run.third.powerFail();
            run.repair();
            run.bringBack();
            demand("C-10", topic.check().equals(List.of(1L)), "one record is lost");
            demand("C-10", topic.state().lossFrom() == 1, "the offset of the loss: " + topic);
            expectWhole(safe);
        }
    }

    /** Only broker 3 has seen the result of the first repair, so the second one repeats its epochs. */
    void shouldKeepAllRecordsIfARepairIsRolledBackAndItsOnlyWitnessIsAbsent() {
        for (boolean keepsRunning : List.of(true, false)) {
            try (Absence run = new Absence()) {
                RollbackTopic shared = run.create("shared", 2, 3, 1, 2);
                RollbackTopic alone = run.create("alone", 1, 3, 1);
                run.backUp();
                RestoreScenarios.restoreRunningCluster(run.scenario, run.backup);
                run.scenario.await("the repair", () -> run.rules.repairs() == 1);
                run.leaveThirdAlone();
                alone.commit();
                int epoch = shared.state().leaderEpoch();
                if (keepsRunning) {
                    run.scenario.cutFromCoordination(run.third);
                } else {
                    run.third.kill();
                }
                run.repair();
                shared.commit();
                demand("C-10", shared.state().leaderEpoch() == epoch, "the same epoch: " + shared);
                run.startThird();
                expectWhole(shared);
                expectWhole(alone);
            }
        }
    }

    void shouldKeepTheTopicsAndPartitionsThatOnlyTheAbsentBrokerKnows() {
        try (Absence run = new Absence()) {
            RollbackTopic grown = run.create("grown", 1, 3);
            run.backUp();
            run.leaveThirdAlone();
            run.scenario.await("added", run.client.addPartitions("grown", 2)::isDone);
            RollbackTopic own = run.create("own", 1, 3);
            RollbackTopic replaced = run.create("twice", 1, 3);
            replaced.killClients();
            run.third.kill();
            run.repair();
            RollbackTopic namesake = run.create("twice", 2, 1, 2);
            run.bringBack();
            expectWhole(own);
            long transactions = run.scenario.cluster.store().entries().values().stream()
                    .filter(entry -> entry.key().path().startsWith("/brokers/topics/own/"))
                    .map(entry -> entry.version().createRevision())
                    .distinct()
                    .count();
            demand("C-03", transactions == 1, "the topic appears with its partition");
            own.commit();
            demand("C-10", grown.entry().contains("\"partitions\":2"), "two partitions: " + grown.entry());
            demand("C-10", namesake.check().isEmpty() && replaced.hasStray(), "the resumed topic keeps its name");
            demand("C-10", namesake.state().lossFrom() == 0, "it declares the loss: " + namesake);
        }
    }

    /** Broker 2 has no replica of the topic, and restarts after the deletion. */
    void shouldKeepATopicDeletedWhenItsLastReplicaReturns() {
        try (Absence run = new Absence()) {
            run.backUp();
            RollbackTopic topic = run.create("old", 1, 3);
            topic.killClients();
            run.third.kill();
            run.scenario.await("deleted", run.client.deleteTopic("old")::isDone);
            run.scenario.runFor(SECOND_NS);
            run.leaveThirdAlone();
            run.repair();
            run.bringBack();
            demand("C-10", !topic.exists() && !run.third.logs().contains("old-0"), "the topic stays deleted");
        }
    }

    /** The deletion must not apply in the next repair either. */
    void shouldNotDeleteAResumedTopicAtAReturn() {
        try (Absence run = new Absence()) {
            RollbackTopic resumed = run.create("resumed", 2, 3, 1, 2);
            RollbackTopic held = run.create("held", 1, 3, 1);
            resumed.killClients();
            held.killClients();
            run.backUp();
            run.leaveThirdAlone();
            run.scenario.await("deleted", run.client.deleteTopic("resumed")::isDone);
            run.scenario.await("deleted", run.client.deleteTopic("held")::isDone);
            run.scenario.cutFromCoordination(run.third);
            run.repair();
            run.bringBack();
            demand("C-10", !held.exists(), "a topic that has not resumed is deleted");
            run.backUp();
            run.repair();
            expectWhole(resumed);
        }
    }

    void shouldLetAnOperatorElectAndKeepTheRecordsThatReturn() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 1, 3, 1);
            run.backUp();
            run.leaveThirdAlone();
            topic.commit();
            run.third.kill();
            run.repair();
            run.scenario.await("elected", run.client.electUnclean("a")::isDone);
            topic.commit();
            run.bringBack();
            demand("C-10", topic.check().equals(List.of(1L)) && topic.hasStray(), "one record is set aside");
        }
    }

    /** Broker 3 still has its session, and sees a repaired state before it sees that its registration is gone. */
    void shouldIgnoreTheStatesOfAMissedRepair() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 1, 3);
            RollbackTopic elsewhere = run.create("b", 1, 1);
            run.leaveThirdAlone();
            String repaired = elsewhere.stateText().replaceAll("Epoch\":\\d+", "Epoch\":100010");
            StoreBackup store = StoreBackup.of(run.scenario.cluster);
            store.entries()
                    .computeIfPresent(
                            Key.of(topic.statePath()),
                            (key, old) -> new Entry(
                                    key,
                                    repaired.getBytes(StandardCharsets.UTF_8),
                                    old.version(),
                                    old.ownerSessionId()));
            run.rules.restore(store);
            run.scenario.runFor(2 * SECOND_NS);
            demand("C-10", run.third.logs().contains("a-0"), "the log is kept");
        }
    }

    void shouldWithdrawTheLossIfTheOnlyReplicaReturnsAfterTheConsent() {
        try (Absence run = new Absence()) {
            RollbackTopic topic = run.create("a", 1, 3);
            run.backUp();
            run.third.kill();
            run.repair();
            RestoreFaults.decide(run.scenario.cluster, Set.of(3));
            PartitionState state =
                    MetadataJson.decodePartition("a", topic.stateText().getBytes(StandardCharsets.UTF_8));
            String reason = OfflineReason.of(state, TopicConfig.DEFAULT, Map.of());
            demand("L-20", reason.startsWith("waiting for brokers [3]"), reason);
            run.bringBack();
            expectWhole(topic);
        }
    }

    private static void expectWhole(RollbackTopic topic) {
        topic.check();
        demand("C-10", topic.state().lossEpoch() < 0 && !topic.hasStray(), "no loss and no stray log: " + topic);
    }

    private static final class Absence implements AutoCloseable {
        private final Scenario scenario = new Scenario(3, 3, 2);
        private final RepairRules rules = scenario.cluster.oracle().repairs();
        private final SimBroker third = scenario.cluster.broker(3);
        private final SteppedClient client = scenario.client.client();
        private StoreBackup backup = StoreBackup.of(scenario.cluster);

        private Absence() {
            rules.beginSplit();
        }

        SimBroker broker(int id) {
            return scenario.cluster.broker(id);
        }

        RollbackTopic create(String name, int minIsr, Integer... replicas) {
            RollbackTopic topic = RollbackTopic.create(scenario, name, List.of(replicas), minIsr);
            topic.commit();
            scenario.runFor(SECOND_NS);
            return topic;
        }

        /** The change after the backup gives every broker evidence. */
        void backUp() {
            backup = StoreBackup.of(scenario.cluster);
            scenario.alter("retention.ms", Long.toString(1_000_000_000L + rules.repairs()));
            scenario.runFor(SECOND_NS);
        }

        void leaveThirdAlone() {
            broker(1).kill();
            broker(2).kill();
            scenario.runFor(5 * SECOND_NS);
        }

        void repair() {
            int repairs = rules.repairs();
            RestoreScenarios.restoreRunningCluster(scenario, backup);
            Stream.of(broker(1), broker(2))
                    .filter(broker -> !broker.isRunning())
                    .forEach(scenario::start);
            demand("L-20", scenario.cluster.await(15 * SECOND_NS, () -> rules.repairs() > repairs), "the repair ends");
            scenario.runFor(SECOND_NS);
        }

        void bringBack() {
            int repairs = rules.repairs();
            startThird();
            demand("L-20", rules.repairs() == repairs, "a return needs no fence");
        }

        void startThird() {
            scenario.heal(third);
            if (third.isRunning()) {
                scenario.healCoordination(third);
            } else {
                scenario.start(third);
            }
            scenario.await("the comparison", () -> !rules.isAbsent(third));
            scenario.runFor(8 * SECOND_NS);
        }

        @Override
        public void close() {
            scenario.close();
        }
    }
}
