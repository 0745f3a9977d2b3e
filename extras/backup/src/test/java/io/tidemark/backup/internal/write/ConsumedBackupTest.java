package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Cluster.bytes;
import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The backup of a topic with {@code retention.consumed.ms}. */
@Tag("slow")
class ConsumedBackupTest extends OneBroker {
    private static final String JOBS = "jobs";

    @BeforeEach
    void createTopic() {
        cluster.admin()
                .createTopic(NewTopic.builder(JOBS)
                        .partitions(1)
                        .setting("retention.consumed.ms", "0")
                        .build());
        cluster.fill(JOBS, "a", 100);
    }

    private static long startOf(Cluster of) {
        return Objects.requireNonNull(
                of.admin().topicUsage(List.of(JOBS)).get(0).partitions().get(0).startOffset());
    }

    private void consume(long offset) {
        cluster.commit("billing", JOBS, offset);
        await("the deletion", () -> startOf(cluster) == offset);
    }

    @Test
    void shouldReportOnlyUnreadRecordsAsAGap() throws InterruptedException {
        try (Writer writer = store.writer(cluster)) {
            round(writer);
            cluster.fill(JOBS, "b", 100);
            consume(120);
            store.beforeCopy(() -> consume(150));

            final BackupDescription point = round(writer);
            assertEquals(List.of(), point.gaps());
            assertEquals(List.of(), point.behind());
            final List<String> kept = cluster.dump(JOBS);

            cluster.fill(JOBS, "c", 100);
            cluster.admin().deleteRecords(JOBS, 0, 250);
            assertEquals(
                    List.of(new Gap(new TopicPartition(JOBS, 0), 200, 250, Gap.Cause.DELETED_BEFORE_COPY)),
                    round(writer).gaps());
            assertEquals(kept, store.restored(cluster, JOBS, point));
        }
    }

    // The open transaction keeps the group's offset 100 out of the last point.
    @Test
    void shouldRestoreTheRecordsFromTheGroupsRestoredOffset() throws InterruptedException {
        consume(20);
        try (Writer writer = store.writer(cluster);
                Producer producer = cluster.client()
                        .producer(
                                ProducerConfig.builder().transactionalId("open").build())) {
            round(writer);
            producer.beginTransaction();
            producer.send("orders", null, bytes("output")).join();
            consume(100);
            writer.round(System.nanoTime());
        }
        try (Cluster restored = new Cluster(root.resolve("restored"), 1)) {
            store.restore().plan(restored.client()).run();

            assertEquals(20, restored.committed("billing", JOBS));
            assertEquals(20, startOf(restored));
            restored.commit("billing", JOBS, 30);
            await("the restored setting", () -> startOf(restored) == 30);
        }
    }

    @Test
    void shouldRestoreATopicWithoutItsGroupsSoThatItDeletesNothing() throws InterruptedException {
        consume(20);
        store.backup().runOnce(cluster.client());

        try (Cluster restored = new Cluster(root.resolve("restored"), 1)) {
            store.restore().skipGroups().plan(restored.client()).run();

            assertNull(restored.admin().describeTopic(JOBS).settings().get("retention.consumed.ms"));
            assertEquals(cluster.dump(JOBS), restored.dump(JOBS));
        }
    }

    @Test
    void shouldRestoreAGroupThatHasNotCommittedYet() throws InterruptedException {
        final ConsumerConfig config =
                ConsumerConfig.builder().groupId("late").enableAutoCommit(false).build();
        try (Consumer consumer = cluster.client().consumer(config)) {
            consumer.subscribe(JOBS);
            await("a record", () -> !consumer.poll(Duration.ofMillis(10)).isEmpty());
        }
        cluster.commit("billing", JOBS, 100);
        store.backup().runOnce(cluster.client());

        try (Cluster restored = new Cluster(root.resolve("restored"), 1)) {
            store.restore().plan(restored.client()).run();

            assertEquals(0, restored.committed("late", JOBS));
            assertEquals(cluster.dump(JOBS), restored.dump(JOBS));
        }
    }
}
