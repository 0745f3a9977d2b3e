package io.tidemark.client.internal;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.AppendCondition;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.SendCallback;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.Compression;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.InjectedError;
import io.tidemark.metrics.Metric;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After an error on any thread, a client continues correctly or has visibly failed, and releases every waiter. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientErrorsTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);
    private static final int ROUNDS = Integer.getInteger("tidemark.errorRounds", 2);

    private Broker broker;
    private Client witness;
    private int topics;

    @BeforeAll
    void start(@TempDir Path directory) {
        System.out.println("ClientErrorsTest: -Dtidemark.seed=" + SEED);
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .segmentBytes(16 << 20)
                .build());
        witness = broker.client();
    }

    @AfterAll
    void close() {
        broker.close();
    }

    private String topic() {
        final String name = "t" + topics++;
        witness.admin().createTopic(name, 2, 1);
        return name;
    }

    private static byte[] value(int number, int bytes) {
        return ByteBuffer.allocate(bytes).putInt(number).array();
    }

    private List<Integer> stored(String topic) {
        final List<Integer> numbers = new ArrayList<>();
        final TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer consumer = witness.consumer()) {
            consumer.assign(topic, 0);
            final long end = consumer.endOffsets(List.of(partition)).get(partition);
            while (numbers.size() < end) {
                consumer.poll(
                        Duration.ofSeconds(1),
                        record -> numbers.add(ByteBuffer.wrap(record.value()).getInt()));
            }
        }
        return numbers;
    }

    // Three errors in the handler make the thread give up, so that the callers must clean up.
    @ParameterizedTest
    @CsvSource({
        "client, true, 0",
        "client, false, 0",
        "client, false, 2",
        "client, false, 3",
        "compression, true, 0",
        "compression, false, 1"
    })
    @Tag("slow")
    void shouldCompleteEveryCallAfterAnErrorAtAnyStep(String thread, boolean isShortage, int handlerErrors)
            throws Exception {
        final Random random = new Random(SEED);
        for (int round = 0; round < ROUNDS; round++) {
            final Error error = isShortage ? new OutOfMemoryError("injected") : new LinkageError("injected");
            final InjectedError injected = new InjectedError();
            final String topic = topic();
            final List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
            final List<CompletableFuture<?>> others = new ArrayList<>();
            final CompletableFuture<ClientClosedException> heard = new CompletableFuture<>();
            try (Client client = injected.call(() -> Client.connect(broker.address()))) {
                client.onFailure(heard::complete);
                final Consumer idle = client.consumer();
                idle.assign(topic(), 0);
                final FutureTask<?> poll = new FutureTask<>(
                        () -> assertThrows(ClientClosedException.class, () -> idle.poll(Duration.ofDays(1))));
                new Thread(poll).start();
                work(
                        client,
                        topic,
                        sends,
                        others,
                        injected,
                        () -> injected.arm(thread, 1 + random.nextInt(12), error, handlerErrors));
                if (!isShortage) {
                    assertThrows(ClientClosedException.class, () -> {
                        while (true) {
                            client.admin().describeCluster();
                        }
                    });
                    poll.get();
                }
                assertEquals(!isShortage, client.isFailed());
                client.close(Duration.ofSeconds(5));
                poll.get();
            }
            assertSame(
                    isShortage ? null : error,
                    heard.thenApply(Throwable::getCause).getNow(null));
            others.addAll(sends);
            for (CompletableFuture<?> call : others) {
                assertTrue(call.isDone());
                assertFalse(isShortage && call.isCompletedExceptionally(), call::toString);
            }
            checkOutcomes(sends, stored(topic));
        }
    }

    private static void work(
            Client client,
            String topic,
            List<CompletableFuture<RecordPosition>> sends,
            List<CompletableFuture<?>> others,
            InjectedError injected,
            Runnable arm) {
        final Producer producer = client.producer(
                ProducerConfig.builder().compression(Compression.GZIP).build());
        final Consumer consumer =
                client.consumer(ConsumerConfig.builder().groupId(topic).build());
        final TopicPartition partition = new TopicPartition(topic, 0);
        consumer.assign(topic, 0);
        arm.run();
        try {
            for (int i = 0, after = 0; after < 3; i++, after += injected.hasThrown() ? 1 : 0) {
                for (int j = 0; j < 5; j++) {
                    sends.add(producer.send(topic, 0, null, value(sends.size(), 3000)));
                }
                others.add(producer.appendIf(
                        topic, 1, AppendCondition.atOffset(i), List.of(new ProducerRecord(topic, value(i, 4)))));
                others.add(consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(i))));
                others.add(consumer.readBarrierAsync(List.of(partition)));
                producer.flush();
            }
            others.forEach(call -> awaitUnlessFailed(call, client));
        } catch (ClientClosedException | FailedSendsException e) {
            assertTrue(client.isFailed());
        }
    }

    private static void awaitUnlessFailed(CompletableFuture<?> call, Client client) {
        while (!call.isDone()) {
            client.admin().describeCluster();
        }
    }

    private static void checkOutcomes(List<CompletableFuture<RecordPosition>> sends, List<Integer> stored) {
        assertEquals(stored.stream().distinct().sorted().toList(), stored);
        for (int i = 0; i < sends.size(); i++) {
            final Throwable failure = sends.get(i).handle((position, e) -> e).join();
            if (failure == null) {
                assertEquals(i, stored.get((int) sends.get(i).join().offset()));
            } else if (!assertInstanceOf(TidemarkException.class, failure).outcomeUnknown()) {
                assertFalse(stored.contains(i));
            }
        }
    }

    /** Calls the action at each depth on the way back from a stack overflow, so that it overflows at every point. */
    private static final class Overflow {
        private final Runnable action;
        private int completed;

        Overflow(Runnable action) {
            this.action = action;
        }

        @SuppressWarnings("InfiniteRecursion") // The overflow ends it.
        void descend() {
            try {
                descend();
            } catch (StackOverflowError e) {
                // This is the deepest frame.
            }
            if (completed < 200) {
                try {
                    action.run();
                    completed++;
                } catch (StackOverflowError e) {
                    // The next frame has more room.
                }
            }
        }

        static void run(Runnable action) throws Exception {
            // Initializes the classes, which could not be used again after an overflow in their initializer.
            action.run();
            final FutureTask<?> task = new FutureTask<>(new Overflow(action)::descend, null);
            new Thread(null, task, "deep", 256 << 10).start();
            task.get();
        }
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldSendFlushAndPollCorrectlyWhereverTheStackOverflows() throws Exception {
        final String topic = topic();
        final int max = 50_000;
        final AtomicIntegerArray calls = new AtomicIntegerArray(max);
        final int[] offsets = new int[max];
        final boolean[] isAccepted = new boolean[max];
        final AtomicReference<TidemarkException> failure = new AtomicReference<>();
        final byte[][] values =
                IntStream.range(0, max).mapToObj(i -> value(i, 4)).toArray(byte[][]::new);
        final SendCallback[] callbacks = IntStream.range(0, max)
                .<SendCallback>mapToObj(i -> (position, e) -> {
                    failure.compareAndSet(null, e);
                    offsets[i] = position == null ? -1 : (int) position.offset();
                    calls.incrementAndGet(i);
                })
                .toArray(SendCallback[]::new);
        final int[] next = {0};
        try (Client client = Client.connect(broker.address())) {
            final Producer producer = client.producer(
                    ProducerConfig.builder().linger(Duration.ofSeconds(30)).build());
            final Runnable send = () -> {
                final int i = next[0]++;
                producer.send(topic, 0, null, values[i], callbacks[i]);
                isAccepted[i] = true;
            };
            for (int round = 0; round < 3; round++) {
                Overflow.run(send);
                Overflow.run(() -> {
                    send.run();
                    producer.flush();
                });
            }
            producer.flush();
            assertNull(failure.get());
            final List<Integer> stored = stored(topic);
            for (int i = 0; i < next[0]; i++) {
                assertTrue(calls.get(i) == 1 || (calls.get(i) == 0 && !isAccepted[i]), "record " + i);
                assertEquals(calls.get(i) == 1 ? offsets[i] : -1, stored.indexOf(i), "record " + i);
            }
            assertEquals(
                    0,
                    client.metrics().stream()
                            .filter(metric -> metric.name().equals("producer.buffer.used.bytes"))
                            .mapToDouble(Metric::value)
                            .findAny()
                            .orElseThrow());

            final Consumer consumer =
                    client.consumer(ConsumerConfig.builder().maxPollRecords(1).build());
            consumer.assign(topic, 0);
            final int[] polled = {0};
            final boolean[] hasSkipped = {false};
            final Runnable poll = () -> consumer.poll(DEADLINE, record -> {
                hasSkipped[0] |= record.offset() != polled[0];
                polled[0]++;
            });
            Overflow.run(poll);
            while (polled[0] < stored.size()) {
                poll.run();
            }
            assertFalse(hasSkipped[0]);
        }
    }

    @Test
    void shouldKeepTheOrderOfADequeThatGrows() {
        final SafeDeque<Integer> deque = new SafeDeque<>();
        for (int i = 0; i < 100; i++) {
            deque.addLast(i);
            deque.addFirst(-1 - i);
        }
        assertEquals(IntStream.range(-100, 100).boxed().toList(), List.copyOf(deque));
    }
}
