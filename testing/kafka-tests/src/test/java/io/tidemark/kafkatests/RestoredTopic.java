package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.backup.Backup;
import io.tidemark.backup.Restore;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.junit.TidemarkCluster;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A compacted topic that had transactions, after a backup and a restore. Partition 0 has gaps between its records,
 * partition 1 begins with a large gap, partition 2 ends with one, and partition 3 is only a gap.
 *
 * @param records the committed records of the original, as {@code partition:offset:key:value}, sorted
 * @param endOffsets those of the original, by partition
 */
record RestoredTopic(List<String> records, Map<Integer, Long> endOffsets) {
    static final String NAME = "restored";

    /** Settings that both Kafka's consumer and librdkafka have. A small fetch may return nothing but a gap. */
    static final List<String> READS = List.of(
            "isolation.level=read_committed",
            "isolation.level=read_uncommitted",
            "isolation.level=read_committed max.partition.fetch.bytes=1",
            "isolation.level=read_uncommitted max.partition.fetch.bytes=1");

    private static final String ORIGINAL = "original";
    private static final int LARGE_GAP = 100_000;
    private static final int KEYS = 5;
    private static final int TRANSACTIONS = 30;

    static RestoredTopic create(TidemarkCluster cluster, Path location) throws InterruptedException {
        Client client = cluster.client();
        client.admin()
                .createTopic(NewTopic.builder(ORIGINAL)
                        .partitions(4)
                        .setting("cleanup.policy", "compact")
                        .setting("max.compaction.lag.ms", "100")
                        .build());
        write(client);
        Clients.await(
                "the compaction of partition 0",
                () -> read(client).records.stream()
                                .filter(record -> record.startsWith("0:"))
                                .count()
                        == TRANSACTIONS / 3 * 2 + KEYS);
        RestoredTopic original = read(client);

        Backup.builder(location.toString()).exclude("(?!" + ORIGINAL + "$).*").runOnce(client);
        Restore.builder(location.toString()).topic(ORIGINAL, NAME).plan(client).run();

        assertEquals("compact", client.admin().describeTopic(NAME).settings().get("cleanup.policy"));
        return original;
    }

    private static void write(Client client) {
        try (Producer producer = client.producer(
                ProducerConfig.builder().transactionalId(ORIGINAL).build())) {
            abort(producer, 1, LARGE_GAP);
            for (int i = 0; i < TRANSACTIONS; i++) {
                if (i % 3 == 1) {
                    abort(producer, 0, 3);
                } else {
                    producer.beginTransaction();
                    send(producer, 0, "replaced-" + i % KEYS, i);
                    for (int partition = 0; partition < 3; partition++) {
                        send(producer, partition, "kept-" + i, i);
                    }
                    producer.commitTransaction();
                }
            }
            abort(producer, 2, 1_000);
            abort(producer, 3, 10);
        }
    }

    private static void abort(Producer producer, int partition, int count) {
        producer.beginTransaction();
        for (int i = 0; i < count; i++) {
            send(producer, partition, "aborted", i);
        }
        producer.flush();
        producer.abortTransaction();
    }

    private static void send(Producer producer, int partition, String key, int value) {
        var unused = producer.send(
                ORIGINAL,
                partition,
                key.getBytes(UTF_8),
                Integer.toString(value).getBytes(UTF_8));
    }

    private static RestoredTopic read(Client client) {
        try (Consumer consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .build())) {
            consumer.assign(ORIGINAL);
            consumer.seekToBeginning();
            Map<TopicPartition, Long> ends = consumer.readBarrier(consumer.assignment());
            List<String> records = new ArrayList<>();
            Clients.await("the end of " + ORIGINAL, () -> {
                consumer.poll(Clients.POLL)
                        .forEach(record -> records.add(record.partition() + ":" + record.offset() + ":"
                                + new String(record.key(), UTF_8) + ":" + new String(record.value(), UTF_8)));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
            Map<Integer, Long> endOffsets = new TreeMap<>();
            ends.forEach((partition, end) -> endOffsets.put(partition.partition(), end));
            return new RestoredTopic(Clients.sorted(records), endOffsets);
        }
    }
}
