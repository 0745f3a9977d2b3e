package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestDeadline;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded producer's only incomplete record goes to the lane and back without the client's thread. */
class LoneSendTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final ExecutorService threads = Executors.newCachedThreadPool();

    @TempDir
    Path root;

    private Cluster cluster;
    private Broker broker;
    private Client client;
    private Producer producer;
    private Thread clientThread;

    @BeforeEach
    void createCluster() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void closeCluster() {
        threads.shutdownNow();
        broker.close();
        cluster.close();
    }

    /** Stores offset 0, after which the producer knows its leader. */
    private void connect() {
        client = broker.client();
        client.admin()
                .createTopic(
                        NewTopic.builder("t").assignment(List.of(List.of(1))).build());
        producer = client.producer();
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        producer.send("t", null, value(0), (position, failure) -> thread.complete(Thread.currentThread()));
        clientThread = thread.join();
    }

    private void start() {
        broker = cluster.start(1);
        connect();
    }

    /** The lane of this broker runs only within {@link #invokeUntil}. */
    private void startInvoked() {
        broker = Broker.start(cluster.config(1).threading(ThreadingMode.INVOKER).build());
        invokeUntil(threads.submit(this::connect));
    }

    private void invokeUntil(Future<?> done) {
        Cluster.await("the broker's work", () -> {
            broker.invoke();
            return done.isDone();
        });
    }

    private static byte[] value(int number) {
        return ByteBuffer.allocate(100).putInt(number).array();
    }

    private CompletableFuture<RecordPosition> send(int number) {
        return producer.send("t", null, value(number));
    }

    private long clientAllocatedBytes() {
        return ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())
                .getThreadAllocatedBytes(clientThread.getId());
    }

    // Sending a batch allocates on the thread that does it. Any single send may meet the client's timer.
    @Test
    void shouldCommitWithoutTheClientsThreadAndLeaveItNothingToFinish() {
        start();
        AtomicInteger next = new AtomicInteger(1);
        Cluster.await("ten commits without the client's thread", () -> {
            long before = clientAllocatedBytes();
            for (int i = 0; i < 10; i++) {
                assertEquals(next.get(), send(next.getAndIncrement()).join().offset());
            }
            return clientAllocatedBytes() == before;
        });
        producer.close();
        assertEquals(next.get(), read(next.get()).size());
    }

    @Test
    void shouldRunCallbacksAndStagesOnTheClientsThreadInOrder() {
        start();
        for (int i = 0; i < 200; i++) {
            CompletableFuture<RecordPosition> first = send(i);
            CompletableFuture<Boolean> isInOrder = new CompletableFuture<>();
            producer.send(
                    "t",
                    null,
                    value(i),
                    (position, failure) ->
                            isInOrder.complete(first.isDone() && Thread.currentThread() == clientThread));
            first.join();
            assertTrue(isInOrder.join());
            producer.flush();

            CompletableFuture<Thread> ofLoneCallback = new CompletableFuture<>();
            producer.send("t", null, value(i), (position, failure) -> ofLoneCallback.complete(Thread.currentThread()));
            assertEquals(clientThread, ofLoneCallback.join());
            producer.flush();
        }
    }

    @Test
    void shouldReportARejectionAndContinue() {
        start();
        client.admin()
                .createTopic(NewTopic.builder("keyed")
                        .assignment(List.of(List.of(1)))
                        .setting("cleanup.policy", "compact")
                        .build());
        for (int i = 0; i < 20; i++) {
            assertEquals(i, producer.send("keyed", value(i), value(i)).join().offset());
            CompletionException failure = assertThrows(
                    CompletionException.class,
                    () -> producer.send("keyed", null, value(0)).join());
            assertInstanceOf(TidemarkException.class, failure.getCause());
        }
    }

    @Test
    void shouldDeliverTheRecordOfAWaiterThatGivesUp() throws Exception {
        startInvoked();
        CompletableFuture<RecordPosition> late = send(1);
        assertThrows(TimeoutException.class, () -> late.get(1, TimeUnit.MILLISECONDS));
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, late::get);
        invokeUntil(late);
        assertEquals(1, late.join().offset());
        invokeUntil(threads.submit(producer::flush));

        CompletableFuture<RecordPosition> cancelled = send(2);
        var unusedCancel = threads.submit(() -> cancelled.cancel(false));
        assertThrows(CancellationException.class, cancelled::join);
        Future<Long> next = threads.submit(() -> send(3).join().offset());
        invokeUntil(next);
        assertEquals(3, next.get());
    }

    @Test
    void shouldKeepTheInterruptOfAJoiningThread() {
        start();
        for (int i = 1; i < 20; i++) {
            Thread.currentThread().interrupt();
            assertEquals(i, send(i).join().offset());
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void shouldFailAWaiterWhenTheClientCloses() {
        startInvoked();
        CompletableFuture<RecordPosition> sent = send(1);
        var unusedClose = threads.submit(() -> client.close(java.time.Duration.ZERO));
        CompletionException failure = assertThrows(CompletionException.class, sent::join);
        assertInstanceOf(ClientClosedException.class, failure.getCause());
    }

    @Test
    @Tag("slow")
    void shouldStoreEachRecordOnceWhileThreadsCompeteAndLeadershipMoves() throws Exception {
        start();
        cluster.start(2);
        Map<Long, Integer> acknowledged = new ConcurrentHashMap<>(Map.of(0L, 0));
        AtomicInteger next = new AtomicInteger(1);
        AtomicBoolean isStopped = new AtomicBoolean();
        List<Future<?>> senders = new ArrayList<>();
        for (int leader : List.of(2, 1, 2, 1)) {
            // The first sender has the client to itself for one move.
            senders.add(threads.submit(() -> {
                try (Consumer reader = client.consumer()) {
                    while (!isStopped.get()) {
                        int number = next.getAndIncrement();
                        long offset = send(number).join().offset();
                        assertFalse(acknowledged.containsKey(offset));
                        acknowledged.put(offset, number);
                        assertTrue(reader.readBarrier(List.of(PARTITION)).get(PARTITION) > offset);
                    }
                }
            }));
            awaitSends(next, senders);
            client.admin().reassign(List.of(new PartitionMove("t", 0, List.of(leader))));
            Cluster.await("the move", () -> cluster.state("t", 0).assignment().equals(List.of(leader)));
            awaitSends(next, senders);
        }
        isStopped.set(true);
        for (Future<?> sender : senders) {
            sender.get();
        }
        assertEquals(acknowledged, read(next.get()));
    }

    private static void awaitSends(AtomicInteger next, List<Future<?>> senders) {
        int target = next.get() + 200;
        Cluster.await(
                "further sends", () -> next.get() >= target || senders.stream().anyMatch(Future::isDone));
    }

    private Map<Long, Integer> read(int count) {
        Map<Long, Integer> values = new ConcurrentHashMap<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            consumer.seekToBeginning();
            assertEquals(count, consumer.endOffsets(List.of(PARTITION)).get(PARTITION));
            while (values.size() < count) {
                consumer.poll(
                        TestDeadline.DEADLINE,
                        record -> values.put(
                                record.offset(), ByteBuffer.wrap(record.value()).getInt()));
            }
        }
        return values;
    }
}
