package io.tidemark.backup.internal.restore;

import static io.tidemark.backup.internal.Cluster.bytes;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Topic;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.ValueCodec;
import io.tidemark.log.Compression;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestSeed;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a restored topic has of the original. */
class RoundTripTest extends OneBroker {
    private void backUpAndReplace(String topic) throws InterruptedException {
        store.backup().runOnce(cluster.client());
        cluster.admin().deleteTopic(topic);
        store.restore().topic(topic).plan(cluster.client()).run();
    }

    @Test
    void shouldKeepEveryFieldOfARecord() throws InterruptedException {
        cluster.admin().alterTopic("orders", Map.of("max.message.bytes", "3000000"));
        try (Producer producer = cluster.client().producer()) {
            List.of(
                            new ProducerRecord("orders", null, null).withTimestamp(0),
                            new ProducerRecord("orders", new byte[0], new byte[0]).withTimestamp(Long.MAX_VALUE),
                            new ProducerRecord("orders", bytes("deleted"), null).withTimestamp(1),
                            new ProducerRecord("orders", bytes("large"), new byte[2_500_000]),
                            new ProducerRecord("orders", bytes("k"), bytes("v"))
                                    .withHeader("null", null)
                                    .withHeader("", new byte[0])
                                    .withHeader("twice", bytes(1))
                                    .withHeader("twice", bytes("zwölf")))
                    .forEach(record -> producer.send(record).join());
        }
        final List<String> original = cluster.dump("orders");

        backUpAndReplace("orders");

        assertEquals(6, original.size());
        assertEquals(original, cluster.dump("orders"));
    }

    @Test
    void shouldKeepTheSettingsAndTheTimesOfTheLeader() throws InterruptedException {
        cluster.admin()
                .createTopic(NewTopic.builder("events")
                        .partitions(2)
                        .durability(NewTopic.Durability.FSYNCED)
                        .setting("message.timestamp.type", "LogAppendTime")
                        .setting("max.message.bytes", "4096")
                        .setting("retention.ms", "-1")
                        .build());
        cluster.fill("events", "a", 300);
        cluster.admin().deleteRecords("events", 0, 107);
        final TopicDescription before = cluster.admin().describeTopic("events");
        final List<String> original = cluster.dump("events");

        backUpAndReplace("events");

        final TopicDescription after = cluster.admin().describeTopic("events");
        assertEquals(original, cluster.dump("events"));
        assertEquals(before.settings(), after.settings());
        assertEquals(before.isGrowing(), after.isGrowing());
        assertEquals(
                before.partitions().get(0).minIsr(), after.partitions().get(0).minIsr());
        assertEquals(NewTopic.Durability.FSYNCED, after.partitions().get(0).durability());
    }

    @Test
    @Tag("slow")
    void shouldHideAbortedTransactionsInACompactedTopic() throws InterruptedException {
        cluster.admin().createTopic(Cluster.compacted("users", 3).build());
        final Random random = new Random(TestSeed.get());
        transactions(random, 20);
        await("a compaction", () -> cluster.dump("users").size() < 500);
        store.beforeCopy(() -> transactions(random, 2));
        store.backup().runOnce(cluster.client());
        transactions(random, 2);
        final Map<String, String> state = cluster.state("users");
        final List<String> ranges = cluster.dump("users").stream()
                .filter(line -> line.startsWith("#"))
                .toList();

        backUpAndReplace("users");

        final List<String> restored = cluster.dump("users", IsolationLevel.READ_UNCOMMITTED);
        assertEquals(state, cluster.state("users"));
        assertTrue(restored.containsAll(ranges));
        assertFalse(restored.toString().contains("aborted"));

        transactions(random, 20);
        final Map<String, String> later = cluster.state("users");
        await(
                "a compaction of the restored batches",
                () -> cluster.dump("users").size() < 500);
        assertEquals(later, cluster.state("users"));
    }

    /** Two producers interleave transactions over three partitions. The last one is aborted. */
    private void transactions(Random random, int count) {
        final ProducerConfig.Builder config = ProducerConfig.builder();
        try (Producer plain =
                        cluster.client().producer(config.transactionalId("a").build());
                Producer packed = cluster.client()
                        .producer(config.transactionalId("b")
                                .compression(Compression.GZIP)
                                .build())) {
            for (int i = 0; i < count; i++) {
                final List<Producer> producers = List.of(plain, packed);
                final boolean[] aborts = {random.nextInt(4) == 0, random.nextInt(4) == 0 || i == count - 1};
                producers.forEach(Producer::beginTransaction);
                for (int n = 0; n < 60; n++) {
                    final int key = random.nextInt(150);
                    final byte[] value = random.nextInt(10) == 0 ? null : bytes(random.nextInt() + "x".repeat(40));
                    var unused = producers
                            .get(n % 2)
                            .send(new ProducerRecord(
                                    "users", key % 3, bytes(key), aborts[n % 2] ? bytes("aborted") : value));
                }
                producers.forEach(Producer::flush);
                for (int n = 0; n < 2; n++) {
                    final Producer producer = producers.get(n);
                    final Runnable end = aborts[n] ? producer::abortTransaction : producer::commitTransaction;
                    end.run();
                }
            }
        }
        await("the markers", () -> cluster.admin().listOpenTransactions().isEmpty());
    }

    @Test
    void shouldRestoreOffsetsBeyondTheRangeOfOneBatch() throws InterruptedException {
        final TopicDescription topic = cluster.admin().describeTopic("orders");
        final PartitionBackup source =
                new PartitionBackup(new TopicPartition("orders", 0), new UUID(0, 0), new PartitionCopy(0, 0), 0);
        source.copy().raiseStart(5_000_000_000L);
        try (RestoreTargets targets = new RestoreTargets(cluster.client());
                Loader loader = new Loader(targets)) {
            loader.add(source, source.name(), topic.topicId(), 0);
            loader.finish();
        }
        cluster.fill("orders", "a", 3);
        final List<String> original = cluster.dump("orders");

        backUpAndReplace("orders");

        assertEquals("# 0..5000000003", original.get(0));
        assertEquals(original, cluster.dump("orders"));
    }

    @Test
    void shouldKeepTheOffsetsOfGroupsWithinTheRestoredLog() throws InterruptedException {
        final TopicPartition name = new TopicPartition("orders", 0);
        cluster.fill("orders", "a", 100);
        cluster.admin().deleteRecords("orders", 0, 10);
        cluster.admin().alterConsumerGroupOffsets("billing", Map.of(name, new OffsetAndMetadata(70, "receipt ü 1")));
        cluster.commit("ahead", "orders", 500);
        cluster.commit("late", "orders", 3);

        backUpAndReplace("orders");

        assertEquals(70, cluster.committed("billing", "orders"));
        assertEquals(
                "receipt ü 1",
                cluster.admin().listConsumerGroupOffsets("billing").get(name).metadata());
        assertEquals(100, cluster.committed("ahead", "orders"));
        assertEquals(10, cluster.committed("late", "orders"));
        assertEquals(Map.of(), cluster.admin().listConsumerGroupOffsets(RestoreMark.GROUP));
    }

    @Test
    void shouldDeliverOnlyTheUnfinishedKeyOfAListener() throws InterruptedException {
        final Topic<byte[]> orders = Topic.of("orders", ValueCodec.bytes());
        try (Producer producer = cluster.client().producer()) {
            List.of("a", "b", "c")
                    .forEach(key -> producer.send(orders, key, bytes(1)).join());
        }
        try (Listener before = cluster.client()
                .listen(orders, "billing")
                .orderedByKey()
                .start(message -> {
                    assertNotEquals(0, message.record().offset());
                })) {
            await("the later records", () -> before.status().handled() == 2);
        }

        backUpAndReplace("orders");

        try (Listener after =
                cluster.client().listen(orders, "billing").orderedByKey().start(message -> {})) {
            await(
                    "the end",
                    () -> cluster.committed("billing", "orders") == 3
                            && after.status().handled() > 0);
            assertEquals(1, after.status().handled());
        }
    }

    @Test
    void shouldRestoreTheLogStartOfEachPartitionOfEachTopic() throws InterruptedException {
        final List<String> topics = List.of("first", "second");
        try (Producer producer = cluster.client().producer()) {
            for (String topic : topics) {
                cluster.admin().createTopic(topic, 2, 1);
                for (int i = 0; i < 6; i++) {
                    producer.send(new ProducerRecord(topic, i % 2, null, bytes(i)))
                            .join();
                }
            }
        }
        cluster.admin().deleteRecords("first", 0, 1);
        cluster.admin().deleteRecords("first", 1, 2);
        cluster.admin().deleteRecords("second", 1, 3);
        final List<List<String>> before = topics.stream().map(cluster::dump).toList();
        store.backup().runOnce(cluster.client());
        topics.forEach(cluster.admin()::deleteTopic);

        store.restore().topic("first").topic("second").plan(cluster.client()).run();

        assertEquals(before, topics.stream().map(cluster::dump).toList());
    }

    @Test
    void shouldBackUpWhatWasRestored() throws InterruptedException {
        cluster.fill("orders", "a", 100);
        final UUID firstId = cluster.admin().describeTopic("orders").topicId();
        backUpAndReplace("orders");
        cluster.fill("orders", "b", 10);
        final List<String> original = cluster.dump("orders");

        store.backup().runOnce(cluster.client());
        cluster.admin().deleteTopic("orders");
        final Restore all = store.restore().plan(cluster.client());
        all.run();

        assertEquals(List.of(), all.notes());
        assertNotEquals(firstId, cluster.admin().describeTopic("orders").topicId());
        assertEquals(111, original.size());
        assertEquals(original, cluster.dump("orders"));
    }

    @Test
    @Tag("slow")
    void shouldRestoreThreeReplicasIntoAClusterWithOneBroker() throws InterruptedException {
        final List<String> original;
        final BackupDescription backup;
        try (Cluster large = new Cluster(root.resolve("large"), 3)) {
            large.admin().createTopic("wide", 2, 3);
            large.fill("wide", "a", 50);
            original = large.dump("wide");
            backup = store.backup().runOnce(large.client());
        }

        final Restore restore = store.restore().plan(cluster.client());
        assertEquals(50, restore.run().records());

        assertEquals(backup.clusterId(), restore.clusterId());
        assertTrue(restore.notes().toString().contains("too few brokers"), restore.notes()::toString);
        assertEquals(original, cluster.dump("wide"));
        cluster.fill("wide", "b", 1);
        cluster.start(2);
        cluster.start(3);
        await("three replicas", () -> {
            final PartitionDescription partition =
                    cluster.admin().describeTopic("wide").partitions().get(0);
            return partition.isr().size() == 3 && partition.minIsr() == 2;
        });
    }
}
