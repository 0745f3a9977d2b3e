package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ClientConfig;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.CapturedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Temporary and final errors, batches and attempts that do not end. */
@Tag("slow")
class ListenerErrorsTest extends ListenerCase {
    @ParameterizedTest
    @ValueSource(strings = {"handler", "codec"})
    void shouldWaitOutATemporaryError(String place) throws InterruptedException {
        AtomicBoolean isDown = new AtomicBoolean(true);
        ValueCodec<String> codec = ValueCodec.of(IN.codec()::encode, bytes -> {
            if (place.equals("codec") && isDown.get()) {
                throw new UncheckedIOException(new ConnectException("down"));
            }
            return IN.codec().decode(bytes);
        });
        send(0, "a", "b");
        try (CapturedLog log = new CapturedLog(Listener.class)) {
            Listener listener = client.listen(Topic.of("in", codec), "g")
                    .attempts(1, Duration.ZERO)
                    .deadLetters("dead")
                    .temporaryIf(error -> error.getMessage().equals("busy"))
                    .startBatches(10, messages -> {
                        if (isDown.get()) {
                            throw new IllegalStateException(null, new LinkageError("busy"));
                        }
                        messages.forEach(this::handle);
                    });
            assertEquals(0, awaitStuck(listener).offset());
            // The logger gets the exception itself, whose message does not start with its class.
            log.await("attempts=0: " + (place.equals("codec") ? "java.net.ConnectException: down" : "null"));
        }
        isDown.set(false);

        awaitHandled("a", "b");
        assertFalse(client.admin().listTopics().contains("dead"));
    }

    @Test
    void shouldSkipTheAttemptsAfterAFinalErrorAndResendTheRecord() {
        AtomicBoolean isFixed = new AtomicBoolean();
        send(1, "bad");
        listen().backoff(Duration.ofHours(1))
                .deadLetters("dead")
                .temporaryError(Exception.class)
                .finalError(IOException.class)
                .start(message -> {
                    if (!isFixed.get()) {
                        handle(message);
                    }
                });
        awaitCommitted(1, 1);
        assertEquals(1, DeadLetter.of(read("dead").get(0)).orElseThrow().attempts());

        isFixed.set(true);
        assertEquals(1, client.resendDeadLetters("dead", ResendOptions.ALL));
        awaitCommitted(1, 2);
        assertEquals(List.of(), read("dead"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldBlameOnlyTheBadRecordsOfABatch(boolean isTransactional) {
        List<String> sent = IntStream.range(0, 200)
                .mapToObj(i -> i == 150 ? "malformed" : "" + i)
                .toList();
        List<String> bad = List.of("37", "38", "malformed", "199");
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        send(0, sent.toArray(String[]::new));
        ValueCodec<Integer> numbers = ValueCodec.of(
                number -> new byte[0], bytes -> Integer.valueOf(IN.codec().decode(bytes)));
        Listener.Builder<Integer> builder = client.listen(Topic.of("in", numbers), "g")
                .attempts(2, Duration.ZERO)
                .deadLetters("dead");
        (isTransactional ? builder.transactional() : builder).startBatches(64, messages -> {
            sizes.add(messages.size());
            for (Message<Integer> message : messages) {
                message.send(OUT, "k", "" + message.value());
                if (bad.contains("" + message.value())) {
                    throw new IOException("rejected");
                }
            }
        });

        awaitCommitted(0, 200);
        assertEquals(bad, values(read("dead")));
        assertEquals(
                List.of(2, 2, 1, 2),
                read("dead").stream()
                        .map(letter -> DeadLetter.of(letter).orElseThrow().attempts())
                        .toList());
        assertEquals(sent.stream().filter(value -> !bad.contains(value)).toList(), values(read("out")));
        assertEquals(64, Collections.max(sizes));
        assertTrue(sizes.size() < 60, sizes::toString);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldHalveABatchUntilItFitsAndTryLargerOnesLater(boolean isTemporary) {
        String[] sent = IntStream.range(0, 600).mapToObj(i -> "" + i).toArray(String[]::new);
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        send(0, sent);
        listen().temporaryIf(error -> isTemporary).startBatches(16, messages -> {
            sizes.add(messages.size());
            if (messages.size() > 4 && handled.size() < 100) {
                throw new TimeoutException();
            }
            messages.forEach(this::handle);
        });

        awaitHandled(sent);
        assertEquals(List.of(16, 8, 4, 4, 8, 4, 4, 4, 4), sizes.subList(0, 9));
        assertTrue(sizes.lastIndexOf(16) > 0, sizes::toString);
    }

    @Test
    void shouldLogTheTraceOfAFailedRecord() throws InterruptedException {
        String id = "4bf92f3577b34da6a3ce929d0e0e4736";
        RecordHeader parent = new RecordHeader("traceparent", ("00-" + id + "-00f067aa0ba902b7-01").getBytes(UTF_8));
        producer.send(IN.record("k", "bad").withHeaders(List.of(parent))).join();
        try (CapturedLog log = new CapturedLog(Listener.class)) {
            listen().deadLetters("dead").start(this::handle);
            log.await("attempts=1, traceId=" + id);
            log.await("deadLetters=dead, traceId=" + id);
        }
    }

    @Test
    void shouldReportHungAttemptsAndServeTheOtherPartitionsBeyondItsMemory() {
        CompletableFuture<String> reply = new CompletableFuture<>();
        ValueCodec<String> codec = ValueCodec.of(IN.codec()::encode, bytes -> bytes.length == 1 ? reply.join() : "");
        client.admin().addPartitions("in", 4);
        for (int partition = 0; partition < 3; partition++) {
            send(partition, "ok", "h", "x".repeat(200_000));
        }
        Listener listener = broker.client(
                        ClientConfig.builder().prefetchBytes(256 * 1024).build())
                .listen(Topic.of("in", codec), "g")
                .consumer(config -> config.maxPollInterval(Duration.ofMillis(100)))
                .start(this::handle);
        await(
                "three stuck records",
                () -> listener.status().failures().stream()
                                .filter(failure -> failure.offset() == 1)
                                .count()
                        == 3);
        assertInstanceOf(TimeoutException.class, awaitStuck(listener).error());
        send(3, Collections.nCopies(2000, "other").toArray(String[]::new));
        awaitCommitted(3, 2000);

        reply.complete("late");
        await(
                "all records",
                () -> listener.status().handled() == 2009 && listener.status().isHealthy());
        assertEquals(2009, handled.size());
    }

    @Test
    void shouldReplaceABoundedNumberOfHungWorkers() {
        CompletableFuture<Boolean> reply = new CompletableFuture<>();
        client.admin().addPartitions("in", 97);
        IntStream.range(0, 97).forEach(partition -> send(partition, "a"));
        Listener listener = listen().workers(32)
                .consumer(config -> config.maxPollInterval(Duration.ofMillis(100)))
                .start(message -> {
                    handle(message);
                    reply.join();
                });
        await("all spare workers", () -> listener.status().failures().size() >= 96 && handled.size() >= 96);
        assertEquals(96, handled.size());

        reply.complete(true);
        await("all records", () -> listener.status().handled() == 97);
    }
}
