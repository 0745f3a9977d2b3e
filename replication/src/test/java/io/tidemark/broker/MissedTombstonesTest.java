package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.MissedTombstonesException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.ReadFrom;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.layout.LogFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers of a compacted topic whose tombstone expires, on real brokers. */
@Tag("slow")
class MissedTombstonesTest {
    private static final String TOPIC = "kv";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    /** Larger than a segment, so that each record closes the previous one. */
    private static final byte[] VALUE = new byte[2000];

    private static final List<String> REST = List.of("c", "end");

    @Test
    void shouldTellOnlyTheConsumersThatMayHaveTheDeletedKey(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer();
                    Consumer paused = consumer(client, ConsumerConfig.builder().fetchMaxBytes(1024))) {
                client.admin()
                        .createTopic(NewTopic.builder(TOPIC)
                                .assignment(List.of(List.of(1, 2)))
                                .minIsr(1)
                                .setting("cleanup.policy", "compact")
                                .setting("segment.bytes", "1024")
                                .setting("min.cleanable.dirty.ratio", "0")
                                .build());
                cluster.awaitSettled(TOPIC);
                for (String key : List.of("a", "b", "c")) {
                    producer.send(TOPIC, key.getBytes(UTF_8), VALUE).join();
                }
                paused.assign(TOPIC);
                readTo(paused, "a");
                paused.pause(List.of(PARTITION));
                for (String group : List.of("early", "accepts", "earliest", "reset")) {
                    commitAfter(client, group, "b");
                }
                producer.send(TOPIC, "a".getBytes(UTF_8), null).join();
                producer.send(TOPIC, "end".getBytes(UTF_8), VALUE).join();
                // A consumer that begins during the pass could still read deleted values, so it would be told too.
                Cluster.await("the end of compaction", () -> isCompacted(cluster, 1) && isCompacted(cluster, 2));
                assertEquals(List.of("b", "c", "a", "end"), readAll(client));
                commitAfter(client, "late", "b");

                client.admin().alterTopic(TOPIC, Map.of("delete.retention.ms", "0"));
                Cluster.await("tombstone removal", () -> readAll(client).equals(List.of("b", "c", "end")));
                commitAfter(client, "latest", "b");
                paused.resume(List.of(PARTITION));
                assertEquals(
                        4,
                        assertThrows(MissedTombstonesException.class, () -> readTo(paused, "end"))
                                .removedBelow());
                paused.seekToBeginning();
                assertEquals(List.of("b", "c", "end"), readTo(paused, "end"));

                try (Consumer accepts = inGroup(client, "accepts")) {
                    accepts.seek(
                            TOPIC,
                            0,
                            assertThrows(MissedTombstonesException.class, () -> readTo(accepts, "end"))
                                    .position());
                    accepts.commit();
                }
                client.admin().alterConsumerGroupOffsets("reset", Map.of(PARTITION, new OffsetAndMetadata(2)));
                try (Consumer earliest = consumer(
                        client, ConsumerConfig.builder().groupId("earliest").autoOffsetReset(OffsetReset.EARLIEST))) {
                    earliest.assign(TOPIC);
                    assertEquals(REST, readTo(earliest, "end"));
                }
                requireOnlyEarlyIsTold(client);

                // The new replica has removed nothing itself, and the coordinators load their offsets again.
                client.admin().reassign(List.of(new PartitionMove(TOPIC, 0, List.of(3))));
                Cluster.await(
                        "the move", () -> cluster.state(TOPIC, 0).assignment().equals(List.of(3)));
                for (int broker = 1; broker <= 3; broker++) {
                    cluster.close(broker);
                    cluster.start(broker);
                }
                requireOnlyEarlyIsTold(client);
            }
        }
    }

    /** The cleaned offset is in the file before readers get it, whereas the limit is stored after that. */
    private static boolean isCompacted(Cluster cluster, int broker) {
        Path file = LogFile.CLEANER.in(cluster.directory(broker).resolve(TOPIC + "-0"));
        return Files.exists(file)
                && assertDoesNotThrow(() -> Files.readString(file)).contains("tombstoneLimit=4\n");
    }

    private static void requireOnlyEarlyIsTold(Client client) {
        for (ReadFrom from : ReadFrom.values()) {
            try (Consumer early =
                    consumer(client, ConsumerConfig.builder().groupId("early").readFrom(from))) {
                early.assign(TOPIC);
                assertEquals(
                        2,
                        assertThrows(MissedTombstonesException.class, () -> readTo(early, "end"))
                                .position());
                early.commit();
            }
        }
        for (String group : List.of("late", "latest", "accepts", "reset")) {
            try (Consumer consumer = inGroup(client, group)) {
                assertEquals(REST, readTo(consumer, "end"), group);
            }
        }
    }

    private static Consumer consumer(Client client, ConsumerConfig.Builder config) {
        return client.consumer(config.maxPollRecords(1).enableAutoCommit(false).build());
    }

    private static Consumer inGroup(Client client, String group) {
        Consumer consumer = consumer(client, ConsumerConfig.builder().groupId(group));
        consumer.assign(TOPIC);
        return consumer;
    }

    private static void commitAfter(Client client, String group, String key) {
        try (Consumer consumer = inGroup(client, group)) {
            readTo(consumer, key);
            consumer.commit();
        }
    }

    private static List<String> readAll(Client client) {
        try (Consumer consumer = client.consumer()) {
            consumer.assign(TOPIC);
            return readTo(consumer, "end");
        }
    }

    private static List<String> readTo(Consumer consumer, String last) {
        List<String> keys = new ArrayList<>();
        Cluster.await("the key " + last, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(new String(record.key(), UTF_8)));
            return keys.contains(last);
        });
        return keys;
    }
}
