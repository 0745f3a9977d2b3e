package io.tidemark.kafkatests;

import static io.tidemark.kafkatests.Clients.POLL;
import static io.tidemark.kafkatests.Clients.await;
import static io.tidemark.kafkatests.Clients.consumer;
import static io.tidemark.kafkatests.Clients.pollValues;
import static io.tidemark.kafkatests.Clients.send;
import static io.tidemark.kafkatests.Clients.sorted;
import static io.tidemark.kafkatests.Clients.values;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.junit.TidemarkCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs once for each version of kafka-clients in the POM, which then shares the class path with the brokers. */
@Tag("slow")
class JavaClientIT {
    @RegisterExtension
    static final TidemarkCluster CLUSTER =
            TidemarkCluster.builder().brokers(3).setting("lanes", "2").build();

    @Test
    void theClassPathHasTheIntendedClient() throws IOException {
        Properties properties = new Properties();
        try (InputStream in = KafkaProducer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            properties.load(in);
        }
        assertEquals(System.getProperty("client.version"), properties.getProperty("version"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void anIdempotentProducerWritesEveryCodec(String codec) throws Exception {
        CLUSTER.client().admin().createTopic(codec, 1, 3);
        send(CLUSTER, codec, values(0, 300), "compression.type=" + codec, "enable.idempotence=true");
        try (var consumer = consumer(CLUSTER)) {
            consumer.assign(List.of(new TopicPartition(codec, 0)));
            assertEquals(values(0, 300), pollValues(consumer, 300));
        }
        assertEquals(values(0, 300), Clients.storedValues(CLUSTER, codec));
        assertEquals(codec, Clients.storedCodec(CLUSTER, codec));
    }

    @Test
    void readsARestoredCompactedTopicToItsEnd(@TempDir Path directory) throws Exception {
        RestoredTopic topic = RestoredTopic.create(CLUSTER, directory);
        Map<TopicPartition, Long> ends = new HashMap<>();
        topic.endOffsets()
                .forEach((partition, end) -> ends.put(new TopicPartition(RestoredTopic.NAME, partition), end));
        for (String options : RestoredTopic.READS) {
            try (var consumer = consumer(CLUSTER, options.split(" ", -1))) {
                consumer.assign(ends.keySet());
                List<String> read = new ArrayList<>();
                await("the end of each partition with " + options, () -> {
                    consumer.poll(POLL)
                            .forEach(record -> read.add(record.partition() + ":" + record.offset() + ":" + record.key()
                                    + ":" + record.value()));
                    return ends.keySet().stream()
                            .allMatch(partition -> consumer.position(partition) == ends.get(partition));
                });
                assertEquals(topic.records(), sorted(read), options);
                assertEquals(ends, consumer.endOffsets(ends.keySet()), options);
            }
        }
    }

    @Test
    void nativeAndKafkaClientsReadEachOthersKeysHeadersAndTimestamps() throws Exception {
        CLUSTER.client().admin().createTopic("mixed", 5, 3);
        long time = System.currentTimeMillis() - 10_000;
        byte[] key = "clé".getBytes(UTF_8);
        byte[] trace = {0, -1};
        try (var kafka = Clients.producer(CLUSTER);
                var own = CLUSTER.client().producer();
                var consumer = consumer(CLUSTER)) {
            var record = new ProducerRecord<>("mixed", null, time, "clé", "value");
            record.headers().add("trace", trace).add("empty", null);
            var partition = new TopicPartition("mixed", kafka.send(record).get().partition());
            ConsumedRecord read = Clients.stored(CLUSTER.client(), "mixed").get(0);
            assertArrayEquals(key, read.key());
            assertEquals(time, read.timestamp());
            assertEquals("trace", read.headers().get(0).key());
            assertArrayEquals(trace, read.headers().get(0).value());
            assertNull(read.headers().get(1).value());

            var tombstone = new io.tidemark.client.ProducerRecord("mixed", key, null)
                    .withTimestamp(time + 5)
                    .withHeaders(read.headers());
            assertEquals(partition.partition(), own.send(tombstone).get().partition());
            consumer.assign(List.of(partition));
            var received = Clients.poll(consumer, 2).get(1);
            assertEquals("clé", received.key());
            assertNull(received.value());
            assertEquals(time + 5, received.timestamp());
            assertArrayEquals(record.headers().toArray(), received.headers().toArray());
            assertEquals(
                    1,
                    consumer.offsetsForTimes(Map.of(partition, time + 1))
                            .get(partition)
                            .offset());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
    void aGroupSharesPartitionsAndResumesFromItsCommits(String name) throws Exception {
        CLUSTER.client().admin().createTopic(name, 4, 3);
        String[] settings = {
            "group.id=" + name,
            "enable.auto.commit=false",
            "partition.assignment.strategy=org.apache.kafka.clients.consumer." + name
        };
        send(CLUSTER, name, values(0, 40));
        try (var second = consumer(CLUSTER, settings)) {
            try (var first = consumer(CLUSTER, settings)) {
                first.subscribe(List.of(name));
                assertEquals(sorted(values(0, 40)), sorted(pollValues(first, 40)));
                first.commitSync();
                second.subscribe(List.of(name));
                await("two partitions each", () -> {
                    assertEquals(0, first.poll(POLL).count() + second.poll(POLL).count());
                    return first.assignment().size() == 2 && second.assignment().size() == 2;
                });
            }
            await("all partitions", () -> {
                assertEquals(0, second.poll(POLL).count());
                return second.assignment().size() == 4;
            });
            send(CLUSTER, name, values(40, 80));
            assertEquals(sorted(values(40, 80)), sorted(pollValues(second, 40)));
        }
    }

    @Test
    void aProducerCreatesItsTopicAndTheAdminClientManagesIt() throws Exception {
        try (var producer = Clients.producer(CLUSTER);
                Admin admin = Admin.create(Clients.properties(CLUSTER))) {
            var partition = new TopicPartition(
                    "auto",
                    producer.send(new ProducerRecord<>("auto", "a")).get().partition());
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            assertEquals(
                    1,
                    admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                            .partitionResult(partition)
                            .get()
                            .offset());
            admin.createTopics(List.of(new NewTopic("made", 2, (short) 3)))
                    .all()
                    .get();
            admin.deleteTopics(List.of("auto")).all().get();
        }
        await("both changes", () -> {
            List<String> topics = CLUSTER.client().admin().listTopics();
            return topics.contains("made") && !topics.contains("auto");
        });
    }

    @Test
    void recordsAndOffsetsAreCommittedTogetherAndAnOlderProducerIsFenced() throws Exception {
        CLUSTER.client().admin().createTopic("bills", 3, 3);
        var partition = new TopicPartition("bills", 0);
        var all = List.of(partition, new TopicPartition("bills", 1), new TopicPartition("bills", 2));
        try (var older = Clients.producer(CLUSTER, "transactional.id=billing");
                var newer = Clients.producer(CLUSTER, "transactional.id=billing");
                var consumer = consumer(
                        CLUSTER, "group.id=bills", "isolation.level=read_committed", "enable.auto.commit=false")) {
            older.initTransactions();
            for (String outcome : List.of("aborted", "committed", "open")) {
                older.beginTransaction();
                for (TopicPartition each : all) {
                    older.send(new ProducerRecord<>("bills", each.partition(), "key", outcome))
                            .get();
                }
                older.sendOffsetsToTransaction(
                        Map.of(partition, new OffsetAndMetadata(0, outcome)), consumer.groupMetadata());
                if (outcome.equals("aborted")) {
                    older.abortTransaction();
                } else if (outcome.equals("committed")) {
                    older.commitTransaction();
                }
            }
            assertEquals(4, consumer.endOffsets(all).get(partition));

            newer.initTransactions();
            assertThrows(ProducerFencedException.class, older::commitTransaction);
            newer.beginTransaction();
            newer.send(new ProducerRecord<>("bills", 0, "key", "newer")).get();
            newer.commitTransaction();

            assertEquals(
                    "committed",
                    consumer.committed(Set.of(partition)).get(partition).metadata());
            consumer.assign(all);
            assertEquals(List.of("committed", "committed", "committed", "newer"), sorted(pollValues(consumer, 4)));
        }
    }
}
