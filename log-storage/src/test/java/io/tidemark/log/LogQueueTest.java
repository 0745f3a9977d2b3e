package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogQueueTest {
    private static final Duration BRIEF = Duration.ofMillis(1);
    private static final byte[] LARGE = new byte[20_000];

    private final List<Long> got = new CopyOnWriteArrayList<>();

    @TempDir
    Path dir;

    private LogQueue open() {
        return LogQueue.builder(dir).open();
    }

    /** Takes 25 large messages, in segments of 3. */
    private LogQueue.Builder small() {
        return LogQueue.builder(dir).bytesMax(512 << 10);
    }

    private void take(List<LogRecord> batch) {
        batch.forEach(message -> got.add(message.offset()));
    }

    private QueueDestination rejecting(long offset) {
        return batch -> {
            if (batch.stream().anyMatch(message -> message.offset() == offset)) {
                throw new IOException("rejected");
            }
            take(batch);
        };
    }

    private static void add(LogQueue queue, int count) {
        for (int i = 0; i < count; i++) {
            queue.addAsync(("message-" + i).getBytes(UTF_8)).join();
        }
    }

    private static DestinationStatus status(LogQueue queue, String name) {
        return Objects.requireNonNull(queue.status().get(name));
    }

    private static void awaitBacklog(LogQueue queue, String name, long backlog) {
        await("a backlog of " + backlog, () -> status(queue, name).backlog() == backlog);
    }

    private static List<Long> offsets(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    private void drain(String name) {
        try (LogQueue queue = open()) {
            queue.relay(name, 3, this::take);
            awaitBacklog(queue, name, 0);
        }
    }

    @Test
    void shouldRepeatNothingAfterAFailureAndACleanClose() {
        try (LogQueue queue = open()) {
            add(queue, 10);
            queue.relay("uplink", 3, rejecting(7));
            await("the failure", () -> status(queue, "uplink").isFailing());
            final DestinationStatus status = status(queue, "uplink");
            assertEquals(4, status.backlog());
            assertTrue(status.age().isPresent());
            assertEquals("rejected", status.lastFailure().orElseThrow().getMessage());
        }
        drain("uplink");

        assertEquals(offsets(0, 10), got);
        try (Log log = Log.open(dir)) {
            assertEquals(10, log.logStartOffset());
        }
    }

    @Test
    void shouldCommitWhileItIsIdleAndDuringAnOutage() {
        try (LogQueue queue = open();
                ReadOnlyLog reader = Log.openReadOnly(dir)) {
            queue.relay("uplink", 1, rejecting(6));
            add(queue, 3);
            await("the idle commit", () -> reader.positions().equals(Map.of("uplink", 3L)));
            add(queue, 4);
            await("the commit before the failure", () -> reader.positions().equals(Map.of("uplink", 6L)));
        }
    }

    @Test
    void shouldRetryAfterAnErrorAndAnInterruptOfTheDestination() {
        final AtomicInteger calls = new AtomicInteger();
        final Error error = new OutOfMemoryError("of the destination");
        try (LogQueue queue = open()) {
            add(queue, 4);
            queue.relayBuilder("uplink").batchMax(2).backoff(BRIEF, BRIEF).start(batch -> {
                assertFalse(Thread.currentThread().isInterrupted());
                Thread.currentThread().interrupt();
                if (calls.incrementAndGet() < 3) {
                    throw error;
                }
                take(batch);
            });
            awaitBacklog(queue, "uplink", 0);

            assertEquals(
                    new DestinationStatus(true, 0, Optional.empty(), false, Optional.of(error), 0, 0),
                    status(queue, "uplink"));
        }
        assertEquals(offsets(0, 4), got);
    }

    @Test
    void shouldCarryTenTimesItsSizeFromSeveralThreadsToTwoDestinations() throws Exception {
        final List<Long> other = new CopyOnWriteArrayList<>();
        try (LogQueue queue = small().addTimeout(BEYOND_DEADLINE).open()) {
            queue.relay("a", 4, this::take);
            queue.relay("b", 1, batch -> other.add(batch.get(0).offset()));
            final List<FutureTask<Long>> adders = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                adders.add(new FutureTask<>(() -> {
                    for (int n = 1; n < 64; n++) {
                        queue.add(LARGE);
                    }
                    return queue.add(LARGE);
                }));
                new Thread(adders.get(i)).start();
            }
            for (final FutureTask<Long> adder : adders) {
                adder.get();
            }
            awaitBacklog(queue, "a", 0);
            awaitBacklog(queue, "b", 0);
        }
        assertEquals(offsets(0, 256), got);
        assertEquals(offsets(0, 256), other);
    }

    @Test
    void shouldFailWhenFullAndNameTheDestinationThatHoldsTheSpace() throws InterruptedException {
        drain("stopped");
        try (LogQueue queue = small().addTimeout(BRIEF).open()) {
            for (int i = 0; i < 26; i++) {
                queue.add(LARGE);
            }
            final String alone = assertThrows(SizeLimitException.class, () -> queue.add(LARGE))
                    .toString();
            assertTrue(alone.contains("slowestDestination=stopped, backlog=26") && !alone.contains("remove"), alone);
            queue.relay("running", 10, this::take);
            awaitBacklog(queue, "running", 0);
            final Throwable full = assertThrows(CompletionException.class, queue.addAsync(LARGE)::join);
            assertInstanceOf(SizeLimitException.class, full.getCause());
            assertTrue(full.toString().contains("or remove it"), full::toString);
            assertFalse(status(queue, "stopped").isRunning());

            assertTrue(queue.remove("stopped"));
            assertFalse(queue.remove("stopped"));
            await("room", () -> !queue.addAsync(LARGE).isCompletedExceptionally());
            awaitBacklog(queue, "running", 0);
            assertEquals(0, queue.dropped());
        }
        assertEquals(offsets(0, 27), got);
    }

    @Test
    void shouldEndTheWaitForSpaceAtAnInterruptAndAtTheClose() throws Exception {
        final LogQueue queue = small().addTimeout(BEYOND_DEADLINE).open();
        for (int i = 0; i < 26; i++) {
            queue.add(LARGE);
        }
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, () -> queue.add(LARGE));
        final FutureTask<Throwable> add =
                new FutureTask<>(() -> assertThrows(IllegalStateException.class, () -> queue.add(LARGE)));
        final Thread adder = new Thread(add);
        adder.start();
        await("the wait", () -> adder.getState() == Thread.State.TIMED_WAITING);
        queue.close();

        add.get();
        assertThrows(IllegalStateException.class, () -> queue.relay("late", 1, this::take));
        drain("uplink");
        assertEquals(offsets(0, 26), got);
    }

    @ParameterizedTest
    @ValueSource(ints = {50_000, 512 << 10})
    void shouldDropAndCountTheOldestMessagesIfAsked(int bytesMax) throws InterruptedException {
        final AtomicBoolean isDown = new AtomicBoolean(true);
        try (LogQueue queue = LogQueue.builder(dir)
                .bytesMax(bytesMax)
                .dropOldest()
                .addTimeout(Duration.ZERO)
                .open()) {
            queue.relayBuilder("uplink").batchMax(5).backoff(BRIEF, BRIEF).start(batch -> {
                if (isDown.get() || batch.get(0).offset() < queue.dropped()) {
                    throw new IOException("down");
                }
                take(batch);
            });
            for (int i = 0; i < 60; i++) {
                queue.add(LARGE);
            }
            assertEquals(60 - queue.dropped(), status(queue, "uplink").backlog());
            isDown.set(false);
            awaitBacklog(queue, "uplink", 0);

            assertEquals(offsets(queue.dropped(), 60), got);
            assertEquals(queue.dropped(), status(queue, "uplink").lost());
            assertTrue(got.size() >= bytesMax / LARGE.length * 7 / 8 - 1, got::toString);
        }
    }

    @Test
    void shouldSetAsideOnlyTheMessageThatFailsAndOnlyWhenTheHandlerAgrees() {
        final List<Long> offered = new CopyOnWriteArrayList<>();
        try (LogQueue queue = open()) {
            add(queue, 5);
            queue.relayBuilder("uplink")
                    .backoff(BRIEF, BRIEF)
                    .setAside(2, (message, failure) -> {
                        offered.add(message.offset());
                        if (offered.size() == 1) {
                            throw new IOException("the other store is down");
                        }
                        return offered.size() == 3;
                    })
                    .start(rejecting(2));
            awaitBacklog(queue, "uplink", 0);
            assertEquals(1, status(queue, "uplink").setAside());
        }
        assertEquals(List.of(2L, 2L, 2L), offered);
        assertEquals(List.of(0L, 1L, 3L, 4L), got);
    }

    private void closeWithWorkersAheadOf(long stuck) {
        try (LogQueue queue = open()) {
            add(queue, 20);
            queue.relayBuilder("jobs").workers(4).batchMax(1).start(rejecting(stuck));
            awaitBacklog(queue, "jobs", 1);
        }
    }

    @Test
    void shouldRepeatNothingThatWorkersHaveDeliveredOutOfOrder() {
        closeWithWorkersAheadOf(5);
        try (LogQueue queue = open()) {
            assertEquals(1, status(queue, "jobs").backlog());
            add(queue, 2);
        }
        drain("jobs");

        assertEquals(offsets(0, 22), got.stream().sorted().toList());
        assertFalse(Files.exists(dir.resolve("tidemark.delivered")));
    }

    @Test
    void shouldDeliverNewMessagesAtOffsetsThatWorkersHadDelivered() {
        closeWithWorkersAheadOf(5);
        try (Log log = Log.open(dir)) {
            log.truncateTo(6);
            final BatchBuilder others = new BatchBuilder(4096);
            for (int i = 6; i < 20; i++) {
                others.append(1, null, new byte[1]);
            }
            log.append(others);
        }
        got.clear();
        drain("jobs");

        assertEquals(offsets(5, 20), got);
    }

    @Test
    void shouldWaitForADeliveryAtTheCloseAndInterruptItAfterTheTimeout() throws Exception {
        final CountDownLatch begun = new CountDownLatch(2);
        final CountDownLatch released = new CountDownLatch(1);
        final LogQueue patient =
                LogQueue.builder(dir).closeTimeout(BEYOND_DEADLINE).open();
        add(patient, 2);
        patient.relay("uplink", 1, batch -> {
            begun.countDown();
            released.await();
            take(batch);
        });
        await("the delivery", () -> begun.getCount() == 1);
        final Thread closer = new Thread(patient::close);
        closer.start();
        await("the close", () -> closer.getState() == Thread.State.TIMED_WAITING);
        released.countDown();
        closer.join();

        try (LogQueue queue = LogQueue.builder(dir).closeTimeout(Duration.ZERO).open()) {
            queue.relay("uplink", 1, batch -> {
                begun.countDown();
                new CountDownLatch(1).await();
            });
            begun.await();
        }
        drain("uplink");
        assertEquals(offsets(0, 2), got);
    }

    @Test
    @SuppressWarnings("try") // The explicit close is the subject.
    void shouldLetADestinationCloseItsQueue() {
        final CompletableFuture<Boolean> closed = new CompletableFuture<>();
        try (LogQueue queue = open()) {
            add(queue, 1);
            queue.relay("uplink", 1, batch -> {
                queue.close();
                closed.complete(true);
            });
            assertTrue(closed.join());
        }
        drain("uplink");
        assertEquals(offsets(0, 1), got);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 3})
    void shouldReportWhatASalvageHasRemovedAndDeliverTheRest(long lost) throws IOException {
        try (LogQueue queue = open()) {
            add(queue, 4);
        }
        final Path segment = dir.resolve("log-0/00000000000000000000.log");
        Files.writeString(
                segment, Files.readString(segment, ISO_8859_1).replace("message-" + lost, "corrupted"), ISO_8859_1);
        Log.salvage(dir);

        try (Warnings warnings = new Warnings();
                LogQueue queue = open()) {
            queue.relay("uplink", 100, this::take);
            await("the report", () -> warnings.count("destination=uplink, fromOffset=" + lost) == 1);
            awaitBacklog(queue, "uplink", 0);
            assertEquals(1, status(queue, "uplink").lost());
        }
        drain("uplink");
        assertEquals(offsets(0, 4).stream().filter(offset -> offset != lost).toList(), got);
    }

    @Test
    void shouldContinueInTheDirectoryOfTheFormerRecipe() {
        final LogConfig recipe = LogConfig.builder()
                .cleanupPolicy(CleanupPolicy.NONE)
                .segmentBytes(16 << 20)
                .build();
        try (Log log = Log.openShared(dir, recipe)) {
            offsets(0, 5).forEach(offset -> log.append(new byte[1]));
            log.positions().commit("relay", 2);
        }
        drain("relay");

        assertEquals(offsets(2, 5), got);
        try (Log log = Log.openShared(dir, recipe)) {
            assertEquals(Map.of("relay", 5L), log.positions().all());
        }
    }

    @Test
    void shouldRejectMisuse() {
        try (LogQueue queue = open()) {
            final QueueDestination destination = this::take;
            queue.relay("uplink", 1, destination);
            assertThrows(IllegalStateException.class, () -> queue.relay("uplink", 1, destination));
            assertThrows(IllegalArgumentException.class, () -> queue.relay("a b", 1, destination));
            assertThrows(IllegalArgumentException.class, () -> queue.relay("other", 0, destination));
            final RelayBuilder builder = queue.relayBuilder("other");
            assertSame(builder, builder.workers(1024));
            assertThrows(IllegalArgumentException.class, () -> builder.workers(1025));
            assertThrows(IllegalArgumentException.class, () -> builder.backoff(Duration.ZERO, BRIEF));
            assertThrows(InvalidBatchException.class, () -> queue.add(new byte[1 << 20]));
            assertThrows(StorageException.class, this::open);
            assertEquals(Set.of("uplink"), queue.status().keySet());
        }
    }
}
