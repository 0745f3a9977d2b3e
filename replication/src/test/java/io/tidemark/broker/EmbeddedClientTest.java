package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Acks;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link Broker#client()} with real threads, sockets and mapped segments. */
class EmbeddedClientTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;

    @TempDir
    Path root;

    private Cluster cluster;

    @BeforeEach
    void createCluster() {
        cluster = new Cluster(root);
        cluster.lanes(2);
    }

    @AfterEach
    void closeCluster() {
        cluster.close();
    }

    @Test
    void shouldAppendThroughTheRingOfEveryLane() {
        Broker broker = cluster.start(1);
        Client client = broker.client();
        client.admin().createTopic("t", 4, 1);
        Producer producer = client.producer();
        for (int partition = 0; partition < 4; partition++) {
            CompletableFuture<String> thread = new CompletableFuture<>();
            producer.send(
                    "t",
                    partition,
                    null,
                    value(0),
                    (position, failure) ->
                            thread.complete(Thread.currentThread().getName()));
            assertEquals("tidemark-client", thread.join());
        }
        assertEquals(4, localRecords(broker));
        try (Client remote = Client.connect(broker.address())) {
            remote.producer().send("t", null, value(1)).join();
        }
        assertEquals(4, localRecords(broker));
    }

    @Test
    @Tag("slow")
    void shouldKeepOrderAndStoreOnceWhileLeadershipLeavesAndReturns() {
        cluster.startAll(2);
        cluster.broker(1).client().admin().createTopic("t", 1, 1);
        cluster.awaitSettled("t");
        int home = cluster.state("t", 0).leader().broker();
        Broker broker = cluster.broker(home);
        Client client = broker.client();
        Producer producer = client.producer();
        List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
        for (int leader : List.of(3 - home, home)) {
            client.admin().reassign(List.of(new PartitionMove("t", 0, List.of(leader))));
            Cluster.await("the move", () -> {
                for (int i = 0; i < 20; i++) {
                    sends.add(producer.send("t", null, value(sends.size())));
                }
                return cluster.broker(3 - leader).leaderships().isEmpty()
                        && !cluster.broker(leader).leaderships().isEmpty();
            });
            producer.flush();
            long before = localRecords(broker);
            sends.add(producer.send("t", null, value(sends.size())));
            producer.flush();
            assertEquals(leader == home ? 1 : 0, localRecords(broker) - before);
        }
        for (int i = 0; i < sends.size(); i++) {
            assertEquals(i, sends.get(i).join().offset());
        }
        assertEquals(IntStream.range(0, sends.size()).boxed().toList(), read(client, sends.size()));
    }

    @Test
    void shouldReadTheSegmentInPlaceAndSurviveACloseDuringTheRead() {
        Broker broker = cluster.start(1);
        Client client = broker.client();
        consumerOfOneRecord(client).close();
        Consumer consumer =
                client.consumer(ConsumerConfig.builder().readInPlace(true).build());
        consumer.assign("t");
        List<DirectBuffer> kept = new ArrayList<>();
        consumer.poll(WAIT, record -> {
            assertInstanceOf(MappedByteBuffer.class, record.buffer().byteBuffer());
            broker.close();
            assertEquals(7, ByteBuffer.wrap(record.value()).getInt());
            kept.add(record.buffer());
        });
        assertFalse(isMapped());
        DirectBuffer stale = kept.get(0);
        assertThrows(IndexOutOfBoundsException.class, () -> stale.getByte(0));
        assertThrows(ClientClosedException.class, () -> consumer.poll(Duration.ZERO));
        assertThrows(IllegalStateException.class, broker::client);
    }

    @Test
    @Tag("slow")
    void shouldNotLetAnIdleConsumerKeepADeletedSegment() {
        Client client = cluster.start(1).client();
        Consumer consumer = consumerOfOneRecord(client);
        // A handler that throws leaves the fetched slice in the consumer.
        assertThrows(
                ArithmeticException.class,
                () -> consumer.poll(WAIT, record -> {
                    throw new ArithmeticException();
                }));
        assertTrue(isMapped());
        client.admin().deleteTopic("t");
        Cluster.await("the segment is unmapped", () -> !isMapped());
        assertEquals(7, ByteBuffer.wrap(consumer.poll(WAIT).get(0).value()).getInt());
    }

    @Test
    @Tag("slow")
    void shouldNotLetABlockedHandlerKeepADeletedSegment() {
        Client client = cluster.start(1).client();
        int count = consumerOfOneRecord(client).poll(WAIT, record -> {
            assertTrue(isMapped());
            client.admin().deleteTopic("t");
            Cluster.await("the segment is unmapped", () -> !isMapped());
            assertEquals(7, ByteBuffer.wrap(record.value()).getInt());
        });
        assertEquals(1, count);
    }

    @Test
    void shouldCloseTheBrokerFromASendCallback() {
        Broker broker = cluster.start(1);
        Client client = broker.client();
        client.admin().createTopic("t", 1, 1);
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        client.producer().send("t", null, value(0), (position, failure) -> {
            broker.close();
            closed.complete(failure == null);
        });
        assertTrue(closed.join());
    }

    @Test
    void shouldDeliverBufferedSendsWhenTwoThreadsCloseTheBroker() throws InterruptedException {
        Broker broker = cluster.start(1);
        Client client = broker.client();
        client.admin().createTopic("t", 1, 1);
        Producer producer = client.producer();
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        producer.send("t", null, value(0), (position, failure) -> {
            blocked.complete(true);
            release.join();
        });
        blocked.join();
        var buffered = producer.send("t", null, value(1));
        List<Thread> closers = List.of(new Thread(broker::close), new Thread(broker::close));
        for (Thread closer : closers) {
            closer.start();
            Cluster.await(
                    "the close to wait or end",
                    () -> !closer.isAlive()
                            || Arrays.stream(closer.getStackTrace())
                                    .anyMatch(frame -> frame.getMethodName().equals("drain")));
        }

        release.complete(true);

        for (Thread closer : closers) {
            closer.join();
        }
        assertEquals(1, buffered.join().offset());
    }

    @Test
    void shouldApplyBackPressureWhileTheRingIsFullAndLoseNothing() {
        try (Broker broker =
                Broker.start(cluster.config(1).threading(ThreadingMode.INVOKER).build())) {
            Client client = broker.client();
            Producer producer = client.producer(ProducerConfig.builder()
                    .acks(Acks.NONE)
                    .batchBytes(1024)
                    .bufferBytes(4096)
                    .blockTimeout(Duration.ofSeconds(1))
                    .build());
            CompletableFuture<Void> ready = CompletableFuture.runAsync(() -> {
                client.admin().createTopic("t", 1, 1);
                client.producer().send("t", null, value(0)).join();
            });
            invokeUntil(broker, ready::isDone);
            ready.join();

            // The lane does not run now, because this thread does not invoke it.
            AtomicInteger sent = new AtomicInteger(1);
            assertThrows(BackPressureException.class, () -> {
                while (sent.get() < 100_000) {
                    producer.send("t", null, value(sent.get()), (position, failure) -> {});
                    sent.incrementAndGet();
                }
            });

            CompletableFuture<List<Integer>> read = CompletableFuture.supplyAsync(() -> read(client, sent.get()));
            invokeUntil(broker, read::isDone);
            assertEquals(IntStream.range(0, sent.get()).boxed().toList(), read.join());
        }
    }

    private static void invokeUntil(Broker broker, BooleanSupplier condition) {
        Cluster.await("the broker's work", () -> {
            broker.invoke();
            return condition.getAsBoolean();
        });
    }

    private static Consumer consumerOfOneRecord(Client client) {
        client.admin().createTopic("t", 1, 1);
        client.producer().send("t", null, value(7)).join();
        return consumer(client);
    }

    private static Consumer consumer(Client client) {
        Consumer consumer = client.consumer();
        consumer.assign("t");
        consumer.seekToBeginning();
        return consumer;
    }

    private static List<Integer> read(Client client, int count) {
        List<Integer> values = new ArrayList<>();
        try (Consumer consumer = consumer(client)) {
            while (values.size() < count) {
                assertTrue(consumer.poll(
                                WAIT,
                                record -> values.add(
                                        ByteBuffer.wrap(record.value()).getInt()))
                        > 0);
            }
        }
        return values;
    }

    private boolean isMapped() {
        try {
            return Files.readString(Path.of("/proc/self/maps")).contains(root.toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long localRecords(Broker broker) {
        return broker.counters().get("records.appended.local");
    }

    private static byte[] value(int number) {
        return ByteBuffer.allocate(600).putInt(number).array();
    }
}
