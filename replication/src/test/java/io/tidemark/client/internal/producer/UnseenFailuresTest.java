package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.OffsetMismatchException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.Topic;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings({"FutureReturnValueIgnored", "NullAway.Init"}) // Ignored futures are the subject.
class UnseenFailuresTest {
    private static final int LIMIT = 20_000;
    private static final long SECOND_NS = 1_000_000_000L;

    private final TidemarkException unknown = new UnknownTopicException("no such topic");
    private Broker broker;
    private Client client;
    private Producer producer;
    private CapturedLog log;

    @BeforeAll
    void start(@TempDir Path directory) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .batchBytesMax(LIMIT)
                .build());
        broker.client().admin().createTopic("t", 1, 1);
    }

    @BeforeEach
    void open() {
        log = new CapturedLog(UnseenFailures.class);
        client = broker.client();
        // A small record waits for the flush, so that a timeout comes first.
        producer = client.producer(ProducerConfig.builder()
                .batchBytes(1 << 20)
                .linger(Duration.ofHours(1))
                .deliveryTimeout(Duration.ofHours(2))
                .build());
    }

    @AfterEach
    void close() {
        log.close();
        client.close();
    }

    @AfterAll
    void stop() {
        broker.close();
    }

    /** The future has failed when it is returned. */
    private CompletableFuture<RecordPosition> failed() {
        return producer.send("no such/topic", null, new byte[1]);
    }

    private CompletableFuture<RecordPosition> lingering() {
        return producer.send("t", null, new byte[1]);
    }

    /** Uses the future of a send before it fails, and then closes its producer. */
    private void closeAfter(Consumer<CompletableFuture<RecordPosition>> use) {
        final Producer own = client.producer();
        // Only the client's thread completes sends, so none completes while it runs this callback.
        own.send("t", null, new byte[1], (position, failure) -> use.accept(own.send("t", null, new byte[LIMIT])));
        own.flush();
        own.close();
    }

    @Test
    void shouldThrowOnceAndNameTopicsAndCauses() {
        producer.send("t", null, new byte[1]);
        producer.send("t", null, new byte[LIMIT]);
        producer.send(Topic.of("refunds", ValueCodec.utf8()), "k", "v");

        final FailedSendsException thrown = assertThrows(FailedSendsException.class, producer::flush);

        for (String part : List.of("count=2", "topic=refunds", "topic=t, cause=record too large")) {
            assertTrue(thrown.getMessage().contains(part), thrown::getMessage);
        }
        assertInstanceOf(TidemarkException.class, thrown.getCause());
        assertFalse(thrown.retriable());
        assertFalse(thrown.outcomeUnknown());
        producer.flush();
        producer.close();
        assertTrue(log.remaining().toString().contains("topic=refunds"), log.remaining()::toString);
        assertTrue(log.remaining().toString().contains("record too large"), log.remaining()::toString);
    }

    @Test
    void shouldLeaveTheFailureOfAnotherThreadToTheClose() throws InterruptedException {
        final Thread other = new Thread(this::failed);
        other.start();
        other.join();
        producer.send("t", null, new byte[1]);

        producer.flush();

        assertThrows(FailedSendsException.class, producer::close);
        assertEquals(1, log.remaining().size());
        producer.close();
    }

    @Test
    void shouldThrowFromTheCloseOfTheClientForEachProducer() {
        failed();
        client.producer().appendIf("t", 0, 1 << 30, List.of(new ProducerRecord("t", new byte[1])));

        final FailedSendsException thrown = assertThrows(FailedSendsException.class, client::close);

        assertEquals(1, thrown.getSuppressed().length);
        assertTrue(List.of(thrown, thrown.getSuppressed()[0]).stream()
                .anyMatch(each -> each.getCause() instanceof OffsetMismatchException));
        producer.close();
    }

    @Test
    void shouldNeitherThrowNorLogWhatWasSeen() {
        assertThrows(CompletionException.class, failed()::join);
        assertThrows(ExecutionException.class, failed()::get);
        assertThrows(ExecutionException.class, () -> failed().get(1, TimeUnit.DAYS));
        assertThrows(CompletionException.class, () -> failed().getNow(null));
        assertThrows(CompletionException.class, failed().thenApply(RecordPosition::offset)::join);
        assertTrue(failed().isCompletedExceptionally());
        failed().whenComplete((position, failure) -> {});
        failed().handleAsync((position, failure) -> 0, Runnable::run);
        failed().thenAccept(position -> {}).exceptionally(failure -> null);
        producer.send("t", null, new byte[LIMIT], (position, failure) -> {});
        closeAfter(send -> send.thenRun(() -> {}).thenRun(() -> {}).exceptionally(failure -> null));

        producer.flush();
        producer.close();

        assertEquals(List.of(), log.remaining());
    }

    @Test
    void shouldThrowWhatNoStageHandles() {
        final List<Consumer<CompletableFuture<RecordPosition>>> uses = List.of(
                send -> send.thenAccept(position -> {}).thenRun(() -> {}),
                send -> send.orTimeout(1, TimeUnit.DAYS),
                send -> send.cancel(false),
                send -> ((SendFuture) send).watch((position, failure) -> {}));
        for (var use : uses) {
            use.accept(failed());
            assertThrows(FailedSendsException.class, producer::flush);
            assertThrows(FailedSendsException.class, () -> closeAfter(use));
        }
    }

    @Test
    void shouldOnlyLogWhatAnotherFutureGets() {
        closeAfter(CompletableFuture::allOf);
        closeAfter(send -> CompletableFuture.allOf(send.thenRun(() -> {}), send.thenRun(() -> {})));
        CompletableFuture.completedFuture(0).thenCompose(zero -> failed());
        producer.close();

        assertEquals(3, log.remaining().size());
    }

    @Test
    void shouldStillTimeOutAStage() {
        final CompletableFuture<?> late = lingering().orTimeout(1, TimeUnit.NANOSECONDS);
        assertInstanceOf(
                TimeoutException.class,
                assertThrows(CompletionException.class, late::join).getCause());
        assertEquals(
                -7,
                lingering()
                        .thenApply(RecordPosition::offset)
                        .completeOnTimeout(-7L, 1, TimeUnit.NANOSECONDS)
                        .join());
    }

    @Test
    void shouldLeaveTheFailuresOfATransactionToItsCommit() {
        try (Producer own =
                client.producer(ProducerConfig.builder().transactionalId("id").build())) {
            own.beginTransaction();
            own.send("t", null, new byte[LIMIT]);
            own.flush();
            assertThrows(TidemarkException.class, own::commitTransaction);
            own.abortTransaction();
        }
    }

    @Test
    void shouldLogAfterADelayAndAtMostOnceASecond() {
        final AtomicLong nowNs = new AtomicLong();
        final UnseenFailures failures = new UnseenFailures(nowNs::get);
        failures.add(1, "a", unknown, 1);
        failures.tick(nowNs.addAndGet(SECOND_NS - 1));
        failures.add(1, "b", unknown, 7);
        assertEquals(List.of(), log.remaining());

        failures.tick(nowNs.addAndGet(1));
        failures.tick(nowNs.addAndGet(SECOND_NS - 1));
        assertEquals(1, log.remaining().size());

        failures.tick(nowNs.addAndGet(1));
        assertTrue(log.remaining().get(1).contains("count=7, first=[topic=b,"), log.remaining()::toString);
    }

    @Test
    void shouldKeepTheCountsBeyondTheLimitOnGroups() {
        for (int count : new int[] {UnseenFailures.GROUPS_MAX, UnseenFailures.GROUPS_MAX + 1}) {
            final UnseenFailures failures = new UnseenFailures(() -> 0);
            final List<UnseenFailures.Entry> entries = new ArrayList<>();
            for (int thread = 0; thread < count; thread++) {
                entries.add(failures.add(thread, "a", unknown, 1));
            }
            entries.forEach(entry -> entry.withdraw(true));
            assertTrue(failures.isEmpty());

            for (int thread = 0; thread < count; thread++) {
                failures.add(thread, "a", unknown, 1);
            }
            final FailedSendsException thrown = assertThrows(FailedSendsException.class, failures::throwAll);
            assertTrue(thrown.getMessage().contains("count=" + count + ","), thrown::getMessage);
            assertEquals(ErrorCode.UNKNOWN_TOPIC, thrown.reason());
        }
    }

    @Test
    void shouldNotLetALookAtAThrownFailureHideALaterOne() {
        final CompletableFuture<RecordPosition> first = failed();
        assertThrows(FailedSendsException.class, producer::flush);
        failed();
        assertThrows(CompletionException.class, first::join);

        assertThrows(FailedSendsException.class, producer::flush);
    }
}
