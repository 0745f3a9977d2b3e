package io.tidemark.client.internal.producer;

import static io.tidemark.client.internal.agent.Snapshots.partition;
import static io.tidemark.client.internal.agent.Snapshots.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.PartitionDescription;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.agent.BatchLimit;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.agent.Snapshots;
import io.tidemark.log.BatchBuilder;
import io.tidemark.transport.HostMemory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sizes of batches and the turns of partitions, with the test in place of the sender. */
class BatchGrowthTest {
    private static final int KIB = 1024;
    private static final byte[] VALUE = new byte[100];

    private final BatchLimit limit = new BatchLimit();
    private BatchPool pool = pool(32 * KIB, true);

    @AfterEach
    void freePool() {
        pool.close();
    }

    private BatchPool pool(long bufferKib, boolean mayGrow) {
        return new BatchPool(new BatchSizes(64 * KIB, bufferKib * KIB, mayGrow, limit), HostMemory.UNLIMITED);
    }

    private PartitionQueue queue() {
        return new PartitionQueue("t", 0, pool, new TopicBacklog(pool), 1);
    }

    private static boolean append(PartitionQueue queue) {
        BatchBuilder builder =
                queue.beginAppend(VALUE.length, (topic, partition, offset, failure) -> {}, false, () -> 0);
        if (builder != null) {
            builder.append(0, null, VALUE);
            queue.endAppend();
        }
        return builder != null;
    }

    /** Completes all batches and returns their lengths. */
    private static List<Integer> drain(PartitionQueue queue) {
        List<Integer> lengths = new ArrayList<>();
        for (BatchDelivery batch = queue.take(0); batch != null; batch = queue.take(0)) {
            lengths.add(batch.records.length());
            queue.completed(batch);
        }
        return lengths;
    }

    private static int kibOf(int bytes) {
        return (bytes + KIB - 1) / KIB;
    }

    @Test
    void shouldStartSmallAndFillABufferOfOneBatch() {
        pool = pool(64, true);
        PartitionQueue queue = queue();
        List<Long> used = new ArrayList<>();
        while (append(queue)) {
            used.add(pool.usedBytes() / KIB);
        }
        assertEquals(
                List.of(1L, 2L, 4L, 8L, 16L, 32L, 64L), used.stream().distinct().toList());
        assertEquals(
                List.of(64), drain(queue).stream().map(BatchGrowthTest::kibOf).toList());
        assertEquals(0, pool.usedBytes());
        assertEquals(0, queue.heldBytes());
    }

    @ParameterizedTest
    @CsvSource({
        "1024, true, 32768, 1048576, 1048576, true", // defaults
        "256, true, 32768, 1048576, 1048576, false", // replica without a handshake
        "64, false, 32768, 1048576, 1048576, true", // size set by the user
        "256, true, 8192, 1048576, 1048576, true", // smaller buffer
        "64, true, 4095, 1048576, 1048576, true", // small buffer
        "512, true, 32768, 1048575, 1048576, true", // lower broker limit
        "10, true, 1024, 10240, 1048576, true", // low broker limit
        "128, true, 32768, 1048576, 262143, true" // small segments
    })
    void shouldGrowOnlyWhileTheWindowIsFull(
            int expectedKib, boolean mayGrow, int bufferKib, int brokerLimit, int segmentBytes, boolean areKnown) {
        limit.report(1, brokerLimit);
        pool = pool(bufferKib, mayGrow);
        TopicBacklog backlog = new TopicBacklog(pool);
        backlog.batchBytesMax = segmentBytes;
        PartitionQueue queue = new PartitionQueue("t", 0, pool, backlog, 1);
        queue.areLimitsKnown(areKnown);
        int ordinaryKib = Math.min(64, expectedKib);
        IntStream.range(0, 3000).forEach(i -> append(queue));
        assertEquals(ordinaryKib, kibOf(drain(queue).stream().reduce(0, Math::max)), "before an acknowledgement");
        IntStream.range(0, 700).forEach(i -> append(queue));
        assertEquals(ordinaryKib, kibOf(drain(queue).get(0)), "with room in the window");

        for (int i = 0; i < PartitionQueue.WINDOW_MAX; i++) {
            append(queue);
            queue.window().add(Objects.requireNonNull(queue.take(0)));
        }
        append(queue);
        assertNull(queue.takeFull());
        IntStream.range(0, 10_000).forEach(i -> append(queue));
        assertEquals(
                expectedKib,
                kibOf(Objects.requireNonNull(queue.takeFull()).records.length()));
    }

    @Test
    void shouldNotLingerWithAGrownBatch() {
        limit.report(1, 1 << 20);
        PartitionQueue queue = queue();
        append(queue);
        drain(queue);
        IntStream.range(0, 2000).forEach(i -> append(queue));
        for (int i = 0; i < 3; i++) {
            assertNotNull(queue.take(-1));
        }
        assertNull(queue.take(0));
    }

    @Test
    void shouldKeepASizeThatTheUserSets() {
        assertTrue(ProducerConfig.builder().build().batchGrowth());
        assertFalse(ProducerConfig.builder().batchBytes(64 * 1024).build().batchGrowth());
    }

    /** A sender without keys, whose batches complete in order, and only when it has run out of memory. */
    private final class Flood {
        private final TopicQueues queues = new TopicQueues("t", pool, 1, 0);
        private final ArrayDeque<PartitionQueue> busy = new ArrayDeque<>();
        private final MetadataSnapshot view;
        private final int[] records;
        private int batches;

        Flood(int partitions) {
            records = new int[partitions];
            view = Snapshots.after(topic(
                    new UUID(1, 1),
                    IntStream.range(0, partitions)
                            .mapToObj(i -> partition(i, 1, 1, 1))
                            .toArray(PartitionDescription[]::new)));
        }

        void send(int count, IntPredicate isStalled) {
            for (int i = 0; i < count; i++) {
                PartitionQueue queue = queues.next(view, VALUE.length);
                boolean wasIdle = queue.heldBytes() == 0;
                while (!append(queue)) {
                    assertFalse(busy.isEmpty(), "stalled partitions hold the whole buffer");
                    PartitionQueue oldest = busy.removeFirst();
                    batches += drain(oldest).size();
                    wasIdle |= oldest == queue;
                }
                records[queue.partition()]++;
                if (wasIdle && !isStalled.test(queue.partition())) {
                    busy.addLast(queue);
                }
            }
        }

        void assertSlowSenderTakesShortTurns(int skipped) {
            busy.forEach(BatchGrowthTest::drain);
            int previous = queues.next(view, VALUE.length).partition();
            for (int i = 0; i < 2 * records.length; i++) {
                PartitionQueue queue = queues.next(view, VALUE.length);
                int expected = (previous + 1) % records.length;
                assertEquals(expected == skipped ? expected + 1 : expected, queue.partition());
                previous = queue.partition();
                append(queue);
                drain(queue);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1000, 32768, 2000000", "100, 1024, 500000", "100, 128, 200000"})
    @Tag("slow")
    void shouldFillBatchesAndShareEvenlyUnderABacklog(int partitions, int bufferKib, int count) {
        pool = pool(bufferKib, true);
        Flood flood = new Flood(partitions);
        flood.send(count, partition -> false);

        IntSummaryStatistics shares = Arrays.stream(flood.records).summaryStatistics();
        assertTrue(shares.getMax() - shares.getMin() < 600, shares.toString());
        assertTrue(flood.batches < count / 100, "batches=" + flood.batches);
        flood.assertSlowSenderTakesShortTurns(-1);
    }

    @ParameterizedTest
    @CsvSource({"2, 1024", "3, 1024", "30, 4096", "1000, 32768"})
    @Tag("slow")
    void shouldNotLetTheStalledPartitionsOfOneBrokerFillTheBuffer(int partitions, int bufferKib) {
        pool = pool(bufferKib, true);
        Flood flood = new Flood(partitions);
        flood.send(40 * bufferKib, partition -> partition % 3 == 0);

        assertTrue(flood.records[0] < flood.records[1], Arrays.toString(flood.records));
    }

    @Test
    void shouldNotMistakeOneStalledPartitionForAFastSender() {
        pool = pool(1024, true);
        Flood flood = new Flood(8);
        PartitionQueue stalled = flood.queues.explicit(flood.view, 2);
        IntStream.range(0, 6000).forEach(i -> append(stalled));

        flood.assertSlowSenderTakesShortTurns(2);
    }
}
