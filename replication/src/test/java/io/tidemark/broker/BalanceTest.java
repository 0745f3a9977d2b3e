package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.DrainState;
import io.tidemark.client.MoveOptions;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Rebalancing, draining and changing the replication factor on real brokers. Broker 1 starts as the controller. */
@Tag("slow")
class BalanceTest {
    private static final MoveOptions RUN = MoveOptions.defaults();
    private static final MoveOptions STALLED = RUN.withThrottle(1).withTimeout(Duration.ofMillis(300));

    @TempDir
    Path root;

    private Cluster cluster;
    private Client client;
    private Admin admin;

    private void start(int brokers) {
        cluster = new Cluster(root);
        cluster.startAll(brokers);
        client = Client.connect(cluster.addresses());
        admin = client.admin();
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void shouldGiveANewBrokerItsShareOfReplicasAndLeaders() {
        start(3);
        admin.createTopic("t", 8, 3);
        admin.createTopic("deleted", 4, 3);
        cluster.awaitSettled("t");
        cluster.awaitSettled("deleted");
        write(8, 8);
        cluster.start(4);
        MoveProgress plan = admin.rebalance(RUN.withDryRun(true).withThrottle(5));
        assertEquals(List.of(9, 0), List.of(plan.copies(), plan.completed()));
        assertFalse(replicas().containsKey(4));

        admin.rebalance(once(() -> admin.deleteTopic("deleted")).withThrottle(1 << 30));

        awaitReplicas(Map.of(1, 6L, 2, 6L, 3, 6L, 4, 6L));
        Cluster.await(
                "even leaders",
                () -> count(partitions().map(PartitionDescription::leader)).equals(Map.of(1, 2L, 2, 2L, 3, 2L, 4, 2L)));
        assertEquals(OptionalLong.empty(), admin.replicationThrottle());
        assertEquals(List.of(), admin.rebalance(RUN).moves());
        assertRecords(8);
    }

    @Test
    void shouldKeepARetiredBrokerEmptyUntilItHasANewDirectory() {
        start(4);
        admin.createTopic("t", 4, 3);
        cluster.awaitSettled("t");
        Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1));
        admin.alterConsumerGroupOffsets("g", offsets);
        write(4, 4);
        long held = replicas().getOrDefault(1, 0L);

        MoveProgress result = admin.drainBrokers(List.of(1), once(() -> admin.createTopic("during", 4, 3)));

        assertEquals(held, result.copies());
        assertEquals(Map.of(1, DrainState.RETIRED), admin.drainedBrokers());
        assertRejected("drained", () -> admin.reassign(List.of(new PartitionMove("t", 0, List.of(1, 2, 3)))));
        assertRejected("drained", () -> admin.addPartitionsAllowingReordering("t", 5, List.of(List.of(1, 2, 3))));
        cluster.close(1);
        Cluster.await("broker 1 to be forgotten", () -> admin.drainedBrokers().isEmpty());
        cluster.start(1);
        admin.addPartitions("during", 8);
        admin.rebalance(RUN);
        assertFalse(replicas().containsKey(1));
        assertEquals(0, admin.drainBrokers(List.of(1), RUN).copies());

        cluster.close(1);
        cluster.start(1, config -> config.dataDirectory(root.resolve("new")));
        Cluster.await("the new directory", () -> admin.drainedBrokers().isEmpty());
        admin.rebalance(RUN);
        Cluster.await("replicas on broker 1", () -> replicas().containsKey(1));
        assertEquals(offsets, admin.listConsumerGroupOffsets("g"));
        assertRecords(4);
    }

    @Test
    @Tag("long")
    void shouldResumeOrCancelADrainAndRestoreTheThrottle() {
        start(3);
        admin.createTopic(
                NewTopic.builder("t").assignment(List.of(List.of(2, 1))).build());
        cluster.awaitSettled("t");
        write(1, 40);
        admin.setReplicationThrottle(1 << 30);
        assertRejected("timed out", () -> admin.drainBrokers(List.of(2), STALLED));
        assertEquals(Map.of(2, DrainState.DRAINING), admin.drainedBrokers());
        assertEquals(OptionalLong.of(1), admin.replicationThrottle());

        assertRejected(
                "cancelled",
                () -> admin.drainBrokers(
                        List.of(2), once(() -> admin.cancelDrain(2)).withThrottle(1)));
        assertEquals(List.of(2, 1), cluster.state("t", 0).assignment());
        assertFalse(cluster.state("t", 0).isReassigning());
        assertEquals(OptionalLong.of(1 << 30), admin.replicationThrottle());

        assertRejected("timed out", () -> admin.drainBrokers(List.of(2), STALLED));
        cluster.close(1);
        cluster.start(1);
        admin.drainBrokers(List.of(2), RUN.withThrottle(1 << 29));
        awaitReplicas(Map.of(1, 1L, 3, 1L));
        assertEquals(OptionalLong.of(1 << 30), admin.replicationThrottle());
        assertRecords(40);
    }

    @Test
    void shouldDrainADeadBrokerButNeverDropItsOnlyCopy() {
        start(3);
        admin.createTopic("t", 3, 2, 1);
        cluster.awaitSettled("t");
        admin.createTopic(
                NewTopic.builder("single").assignment(List.of(List.of(3))).build());
        cluster.awaitSettled("single");
        write(3, 3);
        cluster.close(3);
        cluster.awaitBrokersKnown();
        assertThrows(IllegalArgumentException.class, () -> admin.rebalance(RUN));
        assertRejected("no leader", () -> admin.drainBrokers(List.of(3), RUN.withTimeout(Duration.ofMillis(300))));
        assertFalse(cluster.state("single", 0).isReassigning());

        admin.deleteTopic("single");
        admin.drainBrokers(List.of(3), RUN);

        awaitReplicas(Map.of(1, 3L, 2, 3L));
        assertEquals(Map.of(), admin.drainedBrokers());
        assertRecords(3);
    }

    @Test
    void shouldGrowATopicOnlyOntoBrokersInService() {
        start(3);
        admin.drainBrokers(List.of(3), RUN);
        admin.createTopic(NewTopic.builder("t").partitions(1).build());
        cluster.awaitSettled("t");
        admin.rebalance(RUN);
        awaitReplicas(Map.of(1, 1L, 2, 1L));
        admin.cancelDrain(3);
        Cluster.await("a third replica", () -> replicas().size() == 3);
    }

    @Test
    void shouldChangeTheFactorAndRejectWhatCannotBeDone() {
        start(3);
        admin.createTopic("t", 3, 1);
        cluster.awaitSettled("t");
        write(3, 3);
        assertEquals(6, admin.setReplicationFactor("t", 3, RUN).copies());
        assertRejected("unknown broker", () -> admin.drainBrokers(List.of(9), RUN.withDryRun(true)));
        for (Executable impossible : List.<Executable>of(
                () -> admin.drainBrokers(List.of(3), RUN),
                () -> admin.setReplicationFactor("t", 4, RUN),
                () -> admin.setReplicationFactor("t", 1, RUN),
                () -> admin.setReplicationFactor("t", 0, RUN))) {
            assertThrows(IllegalArgumentException.class, impossible);
        }
        assertEquals(Map.of(), admin.drainedBrokers());

        assertEquals(0, admin.setReplicationFactor("t", 2, RUN).copies());
        awaitReplicas(Map.of(1, 2L, 2, 2L, 3, 2L));
        admin.addPartitionsAllowingReordering("t", 4, List.of());
        assertEquals(2, cluster.state("t", 3).assignment().size());
        assertRecords(3);
    }

    @Test
    void shouldNameAFullTargetAndChooseAnotherOrEnd() {
        start(2);
        admin.createTopic("t", 4, 2);
        cluster.awaitSettled("t");
        write(4, 8);
        cluster.start(3, config -> config.reserveBytes(Long.MAX_VALUE / 2));
        cluster.awaitBrokersKnown();
        String full = "broker 3 cannot take new replicas, because its disk is full";

        assertRejected(full, () -> admin.drainBrokers(List.of(1), RUN));
        assertRejected(full, () -> admin.setReplicationFactor("t", 2, RUN));
        Cluster.await("the cancellations", () -> partitions().noneMatch(PartitionDescription::isReassigning));
        awaitReplicas(Map.of(1, 4L, 2, 4L));

        cluster.start(4);
        cluster.awaitBrokersKnown();
        admin.drainBrokers(List.of(1), RUN);
        admin.rebalance(RUN);
        awaitReplicas(Map.of(2, 4L, 4, 4L));
        assertRecords(8);
    }

    @Test
    @Tag("long")
    void shouldMoveACopyAwayFromATargetThatTurnsOutToBeFull() {
        start(2);
        admin.createTopic("t", 4, 1);
        cluster.awaitSettled("t");
        write(4, 8);
        cluster.start(3, config -> config.reserveBytes(Long.MAX_VALUE / 2));
        cluster.awaitBrokersKnown();

        assertEquals(4, admin.setReplicationFactor("t", 2, RUN).completed());

        awaitReplicas(Map.of(1, 4L, 2, 4L));
        Cluster.await("the counter", () -> admin.brokerCounters(3).get("disk.low") == 1);
        assertRecords(8);
    }

    @Test
    void shouldReportTheProgressOfAThrottledCopy() {
        start(2);
        admin.createTopic(NewTopic.builder("t").assignment(List.of(List.of(1))).build());
        cluster.awaitSettled("t");
        write(1, 40);

        assertRejected("timed out", () -> admin.setReplicationFactor("t", 2, STALLED));

        Cluster.await("the first batch", () -> admin.brokerCounters(2).get("copy.offsets") > 0);
        Cluster.await("the throttle", () -> admin.brokerCounters(1).get("throttle.wait.ms") > 30_000);
    }

    @Test
    void shouldStopWaitingWhenTheClientCloses() {
        start(2);
        admin.createTopic("t", 1, 1);
        cluster.awaitSettled("t");
        write(1, 40);

        var closed = assertThrows(
                ClientClosedException.class,
                () -> admin.setReplicationFactor("t", 2, once(client::close).withThrottle(1)));

        assertTrue(closed.outcomeUnknown());
    }

    /** A command ends when one broker has its result, and the next request may go to another. */
    private void awaitReplicas(Map<Integer, Long> expected) {
        Cluster.await("replicas " + expected, () -> replicas().equals(expected));
    }

    /** Returns options that run an action at the first progress report. */
    private static MoveOptions once(Runnable action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        return RUN.withProgress(progress -> {
            if (!hasRun.getAndSet(true)) {
                action.run();
            }
        });
    }

    private static void assertRejected(String text, Executable call) {
        String failure = assertThrows(TidemarkException.class, call).toString();
        assertTrue(failure.contains(text), failure);
    }

    private Stream<PartitionDescription> partitions() {
        return Stream.concat(admin.describeTopics().stream(), admin.describeInternalTopics().stream())
                .flatMap(topic -> topic.partitions().stream());
    }

    private Map<Integer, Long> replicas() {
        return count(partitions().flatMap(partition -> partition.assignment().stream()));
    }

    private static Map<Integer, Long> count(Stream<Integer> brokers) {
        return brokers.collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    }

    private void write(int partitions, int records) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < records; i++) {
                producer.send("t", i % partitions, null, new byte[50_000]).join();
            }
        }
    }

    private void assertRecords(int count) {
        AtomicInteger read = new AtomicInteger();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            Cluster.await(
                    count + " records",
                    () -> read.addAndGet(consumer.poll(Duration.ofMillis(20)).size()) >= count);
        }
        assertEquals(count, read.get());
    }
}
