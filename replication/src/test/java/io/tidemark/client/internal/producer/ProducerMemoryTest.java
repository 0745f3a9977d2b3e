package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetCallback;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.ClientAccess;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.client.internal.FakePartition;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import io.tidemark.transport.HostMemory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a client holds for sends and commits while its own thread is blocked and nothing completes. */
class ProducerMemoryTest {
    private static final long MIB = 1 << 20;

    private final FakeCluster cluster = new FakeCluster(1);
    private final FakePartition partition = cluster.createTopic("t", 1).get(0);
    private final Client client = Client.connect(cluster.addresses());
    private final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    private final AtomicLong directUsed = new AtomicLong();
    private final HostMemory host = new HostMemory(128 * MIB, 128 * MIB, directUsed::get);

    @AfterEach
    void close() {
        unblocked.complete(true);
        client.close(Duration.ZERO);
        cluster.close();
    }

    private Producer producer(ProducerConfig.Builder config) {
        return ClientAccess.producers(client).open(config.build(), host);
    }

    private void blockClientThread() {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        ClientAccess.agent(client).execute(() -> {
            blocked.complete(true);
            unblocked.join();
        });
        blocked.join();
    }

    /** Returns how many sends were accepted before one was rejected with this advice. */
    private static int countUntilFull(String advice, Runnable send) {
        int[] count = {0};
        BackPressureException full = assertThrows(BackPressureException.class, () -> {
            for (; count[0] < 1_000_000; count[0]++) {
                send.run();
            }
        });
        assertTrue(String.valueOf(full.getMessage()).contains(advice), full.getMessage());
        return count[0];
    }

    @Test
    void shouldServeWaitingThreadsInOrderAndInFullBatches() throws InterruptedException {
        Producer producer = producer(ProducerConfig.builder().batchBytes(1024).bufferBytes(1024));
        blockClientThread();
        var unused = producer.send("t", null, new byte[930]);
        List<String> values =
                IntStream.range(0, 100).mapToObj("%080d"::formatted).toList();
        List<Thread> threads = new ArrayList<>();
        for (String value : values) {
            Thread thread = new Thread(() -> producer.send("t", null, value.getBytes(StandardCharsets.UTF_8))
                    .join());
            threads.add(thread);
            thread.start();
            Await.until(() -> "a waiting sender", () -> thread.getState() == Thread.State.TIMED_WAITING);
        }
        unblocked.complete(true);
        for (Thread thread : threads) {
            thread.join();
        }
        assertEquals(values, cluster.values(partition).subList(1, 101));
        // On this heap, a batch of 1 KiB takes eight futures.
        assertEquals(1 + 13, cluster.on(partition.batches::size));
    }

    @Test
    void shouldLeaveDirectMemoryToTheRestOfTheJvm() {
        ProducerConfig.Builder config = ProducerConfig.builder().blockTimeout(Duration.ZERO);
        List<Producer> producers = List.of(producer(config), producer(config), producer(config));
        blockClientThread();
        List<Integer> batches = new ArrayList<>();
        for (Producer producer : producers) {
            batches.add(countUntilFull(
                    batches.isEmpty() ? "raise bufferBytes" : "MaxDirectMemorySize",
                    () -> producer.send("t", null, new byte[60_000], (position, failure) -> {})));
            directUsed.set(batches.size() == 1 ? 64 * MIB : 96 * MIB);
        }
        assertEquals(List.of(512, 16, 1), batches);
        unblocked.complete(true);
        cluster.on(() -> cluster.keepValues = false);
        producers.get(2).flush();
        assertTrue(producers.get(2).send("t", null, new byte[60_000]).join().offset() > 0);
    }

    @Test
    void shouldReadTheLimitOfDirectMemory() {
        assertEquals(7, HostMemory.directLimit(List.of("-Xmx1g"), 7));
        assertEquals(4096, HostMemory.directLimit(List.of("-XX:MaxDirectMemorySize=4096"), 7));
        assertEquals(
                2L << 30,
                HostMemory.directLimit(List.of("-XX:MaxDirectMemorySize=1m", "-XX:MaxDirectMemorySize=2G"), 7));
        assertTrue(HostMemory.ofThisJvm().directUsedBytes().getAsLong() > 0);
    }

    @Test
    void shouldLimitTheFuturesOfTinyRecordsButNotASharedCallback() {
        ProducerConfig.Builder config =
                ProducerConfig.builder().bufferBytes(64 * 1024).blockTimeout(Duration.ZERO);
        Producer withFutures = producer(config);
        Producer withCallback = producer(config);
        OffsetCallback shared = (topic, number, offset, failure) -> {};
        MutableDirectBuffer value = Buffers.wrap(new byte[1]);
        blockClientThread();
        assertEquals(512, countUntilFull("bufferBytes", () -> {
            var unused = withFutures.send("t", null, new byte[1]).exceptionally(closed -> null);
        }));
        assertTrue(countUntilFull("bufferBytes", () -> withCallback.sendBuffer("t", value, 0, 1, shared)) > 5000);
    }

    @Test
    void shouldCountTheHeapOfTinyConditionalAppends() {
        Producer producer = producer(ProducerConfig.builder().blockTimeout(Duration.ZERO));
        List<ProducerRecord> records = List.of(new ProducerRecord("t", new byte[1]));
        cluster.on(() -> cluster.frozen = 1);
        int count = countUntilFull("bufferBytes", () -> {
            var unused = producer.appendIf("t", 0, AppendCondition.atOffset(0), records)
                    .exceptionally(closed -> null);
        });
        assertTrue(count > 1000 && count < 3000, "count=" + count);
    }

    @Test
    @Tag("slow")
    void shouldRejectCommitsThatPileUpButNotThoseOfAnotherConsumer() {
        List<Consumer> consumers = IntStream.range(0, 2)
                .mapToObj(i -> client.consumer(
                        ConsumerConfig.builder().groupId("g" + i).build()))
                .toList();
        consumers.forEach(consumer -> consumer.assign("t"));
        var offsets = Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(0, -1, "m".repeat(4000)));
        cluster.on(() -> cluster.frozen = 1);
        CompletableFuture<?> last = consumers.get(0).commitAsync(offsets);
        for (int i = 0; i < 3000 && !last.isDone(); i++) {
            last = consumers.get(0).commitAsync(offsets);
        }
        assertTrue(last.isDone());
        assertInstanceOf(
                BackPressureException.class,
                assertThrows(CompletionException.class, last::join).getCause());
        assertFalse(consumers.get(1).commitAsync(offsets).isDone());
    }
}
