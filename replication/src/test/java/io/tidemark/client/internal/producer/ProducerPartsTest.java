package io.tidemark.client.internal.producer;

import static io.tidemark.client.internal.agent.Snapshots.partition;
import static io.tidemark.client.internal.agent.Snapshots.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.BatchLimit;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.agent.Snapshots;
import io.tidemark.transport.HostMemory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class ProducerPartsTest {
    private final BatchPool pool =
            new BatchPool(new BatchSizes(1024, 10_240, false, new BatchLimit()), HostMemory.UNLIMITED);

    // P-01: checked against Kafka's implementation and fixed vectors.
    @Test
    void shouldHashKeysAsKafkaDoes() {
        assertEquals(-973932308, Murmur2.hash("21".getBytes(StandardCharsets.UTF_8)));
        assertEquals(-790332482, Murmur2.hash("foobar".getBytes(StandardCharsets.UTF_8)));
        assertEquals(-985981536, Murmur2.hash("a-little-bit-long-string".getBytes(StandardCharsets.UTF_8)));
        final SplittableRandom random = new SplittableRandom(1);
        for (int length = 0; length < 300; length++) {
            final byte[] key = new byte[length];
            random.nextBytes(key);
            assertEquals(Utils.murmur2(key), Murmur2.hash(key), "length=" + length);
            assertEquals(Utils.toPositive(Utils.murmur2(key)) % 7, Murmur2.partition(Murmur2.hash(key), 7));
        }
    }

    // CL-03: round robin is fair, skips a partition without a leader, comes back to it, and uses new partitions.
    @Test
    void shouldSpreadRecordsEvenly() {
        final UUID id = new UUID(1, 1);
        final TopicQueues queues = new TopicQueues("t", pool, 1, 0);
        final TopicDescription first = topic(id, partition(0, 1, 1, 1), partition(1, 1, 1, 1), partition(2, 1, 1, 1));
        final MetadataSnapshot all = Snapshots.after(first);
        assertEquals(List.of(100, 100, 100), count(queues, all, 300, 3));
        final MetadataSnapshot without =
                Snapshots.after(first, topic(id, partition(0, 1, 1, 1), partition(1, -1, 2, 2)));
        assertEquals(List.of(150, 0, 150), count(queues, without, 300, 3));
        final MetadataSnapshot grown = Snapshots.after(
                first,
                topic(id, partition(0, 1, 1, 1), partition(1, 1, 3, 1), partition(2, 1, 1, 1), partition(3, 1, 1, 1)));
        assertEquals(List.of(75, 75, 75, 75), count(queues, grown, 300, 4));
    }

    private static void assertRejected(String text, Executable send) {
        assertEquals(text, assertThrows(IllegalArgumentException.class, send).getMessage());
    }

    // CL-01: records with or without a key are rejected immediately until a partition is known.
    @Test
    void shouldRejectRecordsForATopicWithoutPartitions() {
        final UUID id = new UUID(1, 1);
        final TopicQueues queues = new TopicQueues("t", pool, 1, 0);
        final MetadataSnapshot without = Snapshots.after(topic(id));
        final String none = "topic without partitions: topic=t, partitionCount=0; the record was not sent";
        assertRejected(none, () -> queues.next(without, 0));
        assertRejected(none, () -> queues.byKeyHash(without, 1));
        assertRejected(
                "no such partition: topic=t, partition=0, partitionCount=0; the record was not sent",
                () -> queues.explicit(without, 0));
        final MetadataSnapshot with = Snapshots.after(topic(id), topic(id, partition(0, 1, 1, 1)));
        assertEquals(0, queues.next(with, 0).partition());
        assertEquals(0, queues.explicit(with, 0).partition());
    }

    private static List<Integer> count(TopicQueues queues, MetadataSnapshot view, int records, int partitions) {
        final int[] counts = new int[partitions];
        for (int i = 0; i < records; i++) {
            counts[queues.next(view, 0).partition()]++;
        }
        return java.util.Arrays.stream(counts).boxed().toList();
    }

    // CL-05: sequences wrap to 0 after Integer.MAX_VALUE and restart at 0 in a new term.
    @Test
    void shouldWrapSequences() {
        final PartitionQueue queue = new PartitionQueue("t", 0, pool, new TopicBacklog(pool), 1);
        assertEquals(0, queue.takeSequences(1, Integer.MAX_VALUE - 1));
        assertEquals(Integer.MAX_VALUE - 1, queue.takeSequences(1, 1));
        assertEquals(Integer.MAX_VALUE, queue.takeSequences(1, 1));
        assertEquals(0, queue.takeSequences(1, 5));
        assertEquals(5, queue.takeSequences(1, Integer.MAX_VALUE));
        assertEquals(4, queue.takeSequences(1, 1));
        assertEquals(0, queue.takeSequences(2, 3));
        assertEquals(3, queue.takeSequences(2, 3));
    }

    @Test
    void shouldNameAllProblemsOfAConfiguration() {
        final IllegalArgumentException rejected = assertThrows(
                IllegalArgumentException.class,
                () -> ProducerConfig.builder()
                        .batchBytes(1023)
                        .linger(Duration.ofMillis(-1))
                        .build());
        assertEquals(
                "ProducerConfig: linger=PT-0.001S, allowed: zero or more; batchBytes=1023, allowed: 1 KiB to 8 MiB",
                rejected.getMessage());
        assertEquals(1024, ProducerConfig.builder().batchBytes(1024).build().batchBytes());
    }
}
