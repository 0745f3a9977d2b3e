package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.client.internal.FakePartition;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.log.Compression;
import io.tidemark.transport.HostMemory;
import io.tidemark.transport.NettyTransport;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.agrona.LangUtil;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Batches that wait for compression or for earlier batches. The test runs the client's cycles and the compression. */
class SenderBacklogTest {
    private final FakeCluster cluster = new FakeCluster(1);
    private final List<FakePartition> topic = cluster.createTopic("t", 300);
    private final ArrayDeque<Runnable> compressions = new ArrayDeque<>();
    private long skippedNs;
    private @Nullable Throwable threadFailure;
    private final ClientAgent agent = new ClientAgent(
            HostPort.parse(cluster.addresses()),
            ClientConfig.builder().build(),
            NettyTransport.factory(),
            new ClientAgent.Clocks(() -> System.nanoTime() + skippedNs, () -> 0));
    private final Producers producers = new Producers(agent, task -> {
        if (threadFailure != null) {
            LangUtil.rethrowUnchecked(threadFailure);
        }
        compressions.add(task);
    });

    @BeforeEach
    void start() {
        agent.onStart();
        runUntil(agent.lookUp("t", 0, Long.MAX_VALUE / 4)::isDone);
    }

    @AfterEach
    void close() {
        agent.onClose();
        cluster.close();
    }

    private void runUntil(BooleanSupplier condition) {
        for (int work = agent.doWork(); !condition.getAsBoolean(); work = agent.doWork()) {
            assertFalse(Thread.interrupted(), "timed out");
            agent.idle(work);
        }
    }

    private void compressUntil(CompletableFuture<?> future) {
        runUntil(() -> {
            while (!compressions.isEmpty()) {
                compressions.removeFirst().run();
            }
            return future.isDone();
        });
    }

    private Producer producer(ProducerConfig.Builder config) {
        Producer producer = producers.open(config.build(), HostMemory.UNLIMITED);
        runUntil(producer.send("t", 299, null, new byte[1])::isDone);
        return producer;
    }

    private Producer gzipProducer() {
        return producer(ProducerConfig.builder().compression(Compression.GZIP).batchBytes(4096));
    }

    private static String text(int number) {
        return "%03000d".formatted(number);
    }

    private static CompletableFuture<RecordPosition> send(Producer producer, int partition, int number) {
        return producer.send("t", partition, null, text(number).getBytes(StandardCharsets.UTF_8));
    }

    private static CompletableFuture<RecordPosition> appendIf(Producer producer) {
        return producer.appendIf("t", 1, AppendCondition.atOffset(0), List.of(new ProducerRecord("t", new byte[3000])));
    }

    private static TidemarkException failure(CompletableFuture<?> future) {
        return (TidemarkException)
                assertThrows(CompletionException.class, future::join).getCause();
    }

    private double usedBytes() {
        return agent.metrics().snapshot().stream()
                .filter(metric -> metric.name().equals("producer.buffer.used.bytes"))
                .mapToDouble(metric -> metric.value())
                .sum();
    }

    @ParameterizedTest
    @EnumSource(value = Compression.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void shouldServeOthersDuringCompressionAndKeepTheOrderAcrossRetries(Compression codec) {
        Producer producer = producer(ProducerConfig.builder().compression(codec).batchBytes(4096));
        Producer plain = producer(ProducerConfig.builder());
        List<CompletableFuture<RecordPosition>> sent = new ArrayList<>();
        IntStream.range(0, 20).forEach(i -> sent.add(send(producer, 0, i)));
        runUntil(send(plain, 2, 0)::isDone);
        assertEquals(List.of(), cluster.values(topic.get(0)));
        assertEquals(20 * 4096, usedBytes());

        int[] sizes = {0};
        cluster.on(() -> cluster.script = (broker, partition, batch) -> {
            sizes[0] = Math.max(sizes[0], batch.sizeInBytes());
            return cluster.produceRequests % 11 == 0 ? Act.APPEND_AND_CLOSE : Act.SERVE;
        });
        compressUntil(sent.get(19));
        assertEquals(IntStream.range(0, 20).mapToObj(SenderBacklogTest::text).toList(), cluster.values(topic.get(0)));
        assertEquals(19, sent.get(19).join().offset());
        assertTrue(cluster.on(() -> sizes[0]) < 1000);
    }

    @Test
    void shouldCompressOnlyOneTinyBatchPerCycleOnTheClientThread() {
        Producer producer = gzipProducer();
        assertTrue(compressions.isEmpty());
        List<CompletableFuture<RecordPosition>> sent = IntStream.range(0, 10)
                .mapToObj(i -> producer.send("t", i, null, new byte[100]))
                .toList();
        runUntil(() -> sent.stream().anyMatch(CompletableFuture::isDone));
        assertEquals(1, sent.stream().filter(CompletableFuture::isDone).count());
        sent.forEach(this::compressUntil);
    }

    @Test
    void shouldCompressOnTheClientThreadWhileNoOtherCanStart() {
        Producer producer = gzipProducer();
        threadFailure = new OutOfMemoryError("injected");
        CompletableFuture<?> sent = send(producer, 0, 0);
        runUntil(sent::isDone);
        threadFailure = null;
        compressUntil(send(producer, 0, 1));
        assertEquals(List.of(text(0), text(1)), cluster.values(topic.get(0)));
    }

    @Test
    void shouldFailOnlyTheBatchesThatCannotBeCompressed() {
        Producer producer = gzipProducer();
        threadFailure = new IllegalStateException("injected");
        for (CompletableFuture<?> future : List.of(send(producer, 0, 0), appendIf(producer))) {
            runUntil(future::isDone);
            assertSame(threadFailure, failure(future).getCause());
            assertFalse(failure(future).outcomeUnknown());
        }
        threadFailure = null;
        compressUntil(send(producer, 0, 1));
        assertEquals(List.of(text(1)), cluster.values(topic.get(0)));
    }

    @Test
    void shouldExpireAndCloseWhileBatchesWaitForCompression() {
        Producer producer = gzipProducer();
        List<CompletableFuture<?>> expired = List.of(send(producer, 0, 0), appendIf(producer));
        runUntil(() -> !compressions.isEmpty());
        skippedNs = Duration.ofMinutes(3).toNanos();
        for (CompletableFuture<?> future : expired) {
            runUntil(future::isDone);
            assertEquals(DeliveryTimeoutException.class, failure(future).getClass());
            assertFalse(failure(future).outcomeUnknown());
        }
        assertEquals(0, usedBytes());
        compressUntil(send(producer, 0, 1));

        CompletableFuture<?> closed = send(producer, 0, 2);
        runUntil(() -> !compressions.isEmpty());
        producer.close(Duration.ZERO);
        compressUntil(CompletableFuture.completedFuture(true));
        runUntil(closed::isDone);
        assertFalse(failure(closed).outcomeUnknown());
        assertEquals(List.of(text(1)), cluster.values(topic.get(0)));
    }

    /** Sends one record to each of so many partitions in each of four cycles, and returns the number of requests. */
    private int requestsWithoutReplies(Producer producer, int partitions) {
        Producer other = producer(ProducerConfig.builder());
        cluster.on(() -> cluster.produceRequests = 0);
        cluster.on(() ->
                cluster.script = (broker, partition, batch) -> partition.partition == 299 ? Act.SERVE : Act.IGNORE);
        for (int round = 0; round < 4; round++) {
            IntStream.range(0, partitions).forEach(i -> producer.send("t", i, null, new byte[1], (at, failure) -> {}));
            runUntil(send(other, 299, 0)::isDone);
        }
        return cluster.on(() -> cluster.produceRequests) - 4;
    }

    @Test
    void shouldNotHoldPartialBatchesUnderALightLoad() {
        assertEquals(400, requestsWithoutReplies(producer(ProducerConfig.builder()), 100));
    }

    @Test
    void shouldHoldPartialBatchesWhileManyAreInFlight() {
        assertEquals(2 * 280, requestsWithoutReplies(producer(ProducerConfig.builder()), 280));
    }

    @Test
    void shouldHoldPartialBatchesWhileMemoryIsLowButNotInAClose() {
        Producer producer = producer(ProducerConfig.builder().bufferBytes(64 * 1024));
        assertEquals(20, requestsWithoutReplies(producer, 20));
        producer.close(Duration.ofMinutes(1));
        runUntil(() -> cluster.on(() -> cluster.produceRequests) == 4 + 40);
    }

    @Test
    void shouldServeEveryPartitionWhileOthersKeepTheConnectionFull() {
        cluster.on(() -> cluster.keepValues = false);
        Producer producer =
                producer(ProducerConfig.builder().batchBytes(64 << 10).bufferBytes(128 << 20));
        byte[] value = new byte[60_000];
        CompletableFuture<?> oldest = producer.send("t", 0, null, value);
        int[] incomplete = new int[201];
        int[] completed = {0};
        Runnable refill = () -> {
            for (int i = 1; i < incomplete.length; i++) {
                while (incomplete[i] < PartitionQueue.WINDOW_MAX + 1) {
                    incomplete[i]++;
                    producer.send("t", i, null, value, (position, failure) -> {
                        if (position != null) {
                            incomplete[position.partition()]--;
                            completed[0]++;
                        }
                    });
                }
            }
        };
        refill.run();
        runUntil(() -> {
            refill.run();
            return oldest.isDone() || completed[0] > 20_000;
        });
        assertTrue(oldest.isDone(), "later batches of other partitions took all the room");
    }
}
