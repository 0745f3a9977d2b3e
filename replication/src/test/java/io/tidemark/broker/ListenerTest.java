package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.Topic;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Order, commits, retries and memory of listeners. */
class ListenerTest extends ListenerCase {
    @Test
    void shouldHandleEachPartitionInOrderAndContinueAfterAClose() {
        String[] numbers = IntStream.range(0, 3000).mapToObj(Integer::toString).toArray(String[]::new);
        send(0, numbers);
        send(1, numbers);
        List<List<String>> seen = List.of(new ArrayList<>(), new ArrayList<>());
        Listener first = listen().workers(2)
                .start(message -> seen.get(message.record().partition()).add(message.value()));
        await("all records", () -> first.status().handled() == 6000);
        first.close();

        assertEquals(List.of(List.of(numbers), List.of(numbers)), seen);
        assertEquals(ListenerStatus.State.CLOSED, first.status().state());
        assertEquals(List.of(), client.listeners());
        listen().start(this::handle);
        send(1, "later", null);
        awaitHandled("later", "null");
    }

    @Test
    void shouldPauseOnlyThePartitionThatBacksOff() {
        send(0, "before", "bad", "after");
        Listener listener = listen().attempts(3, Duration.ofHours(1)).start(this::handle);
        await("a failure", () -> !listener.status().failures().isEmpty());
        send(1, "other");

        awaitHandled("before", "other");
        awaitCommitted(0, 1);
        assertEquals(ListenerStatus.State.RUNNING, listener.status().state());
        assertEquals(1, listener.status().failures().get(0).attempts());
    }

    @Test
    void shouldNameAStuckRecordAndNeverSkipIt() throws InterruptedException {
        AtomicBoolean isFixed = new AtomicBoolean();
        send(1, "before", "bad", "after");
        try (CapturedLog log = new CapturedLog(Listener.class)) {
            Listener listener = listen().start(message -> {
                if (!isFixed.get() || message.attempt() == 1) {
                    handle(message);
                }
            });
            ListenerStatus.Failure failure = awaitStuck(listener);
            assertEquals(List.of(1, 1L), List.of(failure.partition(), failure.offset()));
            Series metrics = new Series(client::metrics);
            metrics.await(1, "listener.stuck.offset", "group", "g", "topic", "in", "partition", "1");
            metrics.await(1, "listener.stuck");
            log.await("partition=1, offset=1, attempts=1: java.lang.IllegalStateException: cannot\\nhandle");
            log.await("a partition is stuck");
            awaitCommitted(1, 1);

            isFixed.set(true);
            awaitHandled("before", "after");
            metrics.await(0, "listener.stuck");
        }
    }

    @Test
    void shouldSkipAbortedRecordsAndCommitPastThem() {
        try (Producer shop =
                client.producer(ProducerConfig.builder().transactionalId("shop").build())) {
            TransactionCase.commit(shop, "in", 0, "kept");
            shop.beginTransaction();
            TransactionCase.send(shop, "in", 0, "aborted");
            shop.abortTransaction();
        }
        listen().start(this::handle);

        awaitCommitted(0, 4);
        awaitHandled("kept");
    }

    @Test
    @Tag("slow")
    void shouldCommitOnlyAfterTheSendsOfTheHandlerAreStored() {
        Topic<String> missing = Topic.of("missing", ValueCodec.utf8());
        send(0, "a");
        Listener listener = listen().deadLetters("dead").start(message -> message.send(missing, null, message.value()));
        assertInstanceOf(UnknownTopicException.class, awaitStuck(listener).error());
        assertEquals(0, committed(0));

        client.admin().createTopic("missing", 1, 1);
        awaitCommitted(0, 1);
        assertEquals(List.of("a"), values(read("missing")));
        assertEquals(0, listener.status().deadLetters());
    }

    @Test
    void shouldRejectASendAfterTheHandlerHasReturned() {
        CompletableFuture<Message<String>> kept = new CompletableFuture<>();
        send(0, "a");
        listen().start(kept::complete);
        awaitCommitted(0, 1);

        assertThrows(IllegalStateException.class, () -> kept.join().send(OUT, null, "late"));
        assertEquals("key", kept.join().key());
    }

    @Test
    void shouldRunOnTheApplicationsExecutorAndOutlastItsRejections() {
        AtomicInteger calls = new AtomicInteger();
        ExecutorService pool = Executors.newSingleThreadExecutor(task -> new Thread(task, "own"));
        try {
            send(0, "a");
            Listener listener = listen().deadLetters("dead")
                    .executor(task -> {
                        if (calls.incrementAndGet() <= 3) {
                            throw new RejectedExecutionException("full");
                        }
                        pool.execute(task);
                    })
                    .start(message -> handled.add(Thread.currentThread().getName() + " " + message.attempt()));
            awaitHandled("own 1");
            listener.close();
            assertFalse(pool.isShutdown());
        } finally {
            pool.shutdown();
        }
    }

    @Test
    void shouldSurviveErrorsAndInterruptsOfItsHandler() {
        send(0, "a", "b");
        listen().executor(Runnable::run).start(message -> {
            handled.add(
                    message.value() + message.attempt() + Thread.currentThread().isInterrupted());
            Thread.currentThread().interrupt();
            if (message.attempt() == 1) {
                throw new OutOfMemoryError("injected");
            }
        });

        awaitCommitted(0, 2);
        awaitHandled("a1false", "a2false", "b1false", "b2false");
    }

    @Test
    @Tag("slow")
    void shouldBoundItsMemoryWhileManyPartitionsAreStuck() {
        int partitions = 40;
        int valueBytes = 100_000;
        int limit = 512 * 1024;
        client.admin().addPartitions("in", partitions);
        for (int partition = 1; partition < partitions; partition++) {
            send(partition, "x".repeat(valueBytes), "x".repeat(valueBytes));
        }
        Client small = broker.client(ClientConfig.builder().prefetchBytes(limit).build());
        Series metrics = new Series(small::metrics);
        AtomicLong peak = new AtomicLong();
        AtomicBoolean isFixed = new AtomicBoolean();
        Listener listener = small.listen(IN, "g")
                .workers(2)
                .attempts(1, Duration.ofMillis(200))
                .start(message -> {
                    peak.accumulateAndGet(metrics.value("listener.buffer.used.bytes"), Math::max);
                    if (message.record().partition() > 0 && !isFixed.get()) {
                        throw new IllegalStateException("not yet");
                    }
                });
        await("all failures", () -> listener.status().failures().size() == partitions - 1);
        send(0, "healthy");
        awaitCommitted(0, 1);
        isFixed.set(true);

        await("all records", () -> listener.status().handled() == 2L * partitions - 1);
        assertTrue(peak.get() <= limit + 3L * (valueBytes + 200), "peak=" + peak);
    }

    @Test
    void shouldReportDeletedRecordsAndContinueOnlyIfToldTo() {
        send(0, "a", "b", "c");
        client.admin().alterConsumerGroupOffsets("g", Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(1)));
        client.admin().deleteRecords("in", 0, 2);
        try (Listener listener = listen().start(this::handle)) {
            assertInstanceOf(
                    OffsetOutOfRangeException.class, awaitStuck(listener).error());
            send(1, "other");
            awaitHandled("other");
        }

        listen().consumer(config -> config.autoOffsetReset(OffsetReset.EARLIEST))
                .start(this::handle);
        awaitHandled("other", "c");
    }

    @Test
    @Tag("slow")
    void shouldWaitForItsTopicAndFollowItsRecreation() {
        client.admin().deleteTopic("in");
        Listener listener = listen().start(this::handle);
        for (int round = 1; round <= 2; round++) {
            client.admin().createTopic("in", round, 1);
            try (Producer fresh = client.producer()) {
                fresh.send(IN, null, "round " + round).join();
            }
            int expected = round;
            await(
                    "the record",
                    () -> handled.size() == expected && listener.status().isHealthy());
            client.admin().deleteTopic("in");
        }
        awaitHandled("round 1", "round 2");
    }

    @Test
    void shouldRejectInvalidSettingsAndValues() {
        Stream.<Executable>of(
                        () -> listen().workers(0),
                        () -> listen().attempts(0, Duration.ZERO),
                        () -> listen().attempts(1, Duration.ofMillis(-1)),
                        () -> listen().deadLetters("in"),
                        () -> listen().deadLetters("a b"),
                        () -> listen().stopTimeout(Duration.ofDays(1)),
                        () -> client.listen(IN, ""),
                        () -> Topic.of("a b", ValueCodec.utf8()),
                        () -> Topic.of("in", ValueCodec.<String>of(text -> null, bytes -> ""))
                                .record(null, "a"))
                .forEach(call -> assertThrows(IllegalArgumentException.class, call));
    }
}
