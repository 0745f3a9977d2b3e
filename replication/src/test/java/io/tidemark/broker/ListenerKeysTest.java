package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.internal.CapturedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One member that is ordered by key, with keys that are slow or fail. */
@Tag("slow")
class ListenerKeysTest extends KeysCase {
    @Test
    void shouldHandleTheKeysOfOnePartitionAtOnceAndEachInOrder() {
        CyclicBarrier all = new CyclicBarrier(8);
        sendKeys(20, 0, keys(8));
        byKey().start(message -> {
            all.await();
            finish(message);
        });

        awaitCommitted(0, 160);
        assertEquals(160, finished.get());
        await("a commit without progress", () -> commit().metadata().isEmpty());
    }

    @Test
    void shouldRunRecordsWithoutAKeyAtOnceAndNoMoreThanItHasWorkers() {
        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        CyclicBarrier all = new CyclicBarrier(8);
        IntStream.range(0, 80)
                .forEach(i -> producer.send(IN.record(null, "job").withPartition(0), (position, failure) -> {}));
        ExecutorService unbounded = Executors.newCachedThreadPool();
        Listener listener = byKey().executor(unbounded).start(message -> {
            most.accumulateAndGet(running.incrementAndGet(), Math::max);
            all.await();
            running.decrementAndGet();
        });
        try (listener) {
            awaitCommitted(0, 80);
        } finally {
            unbounded.shutdown();
        }

        assertEquals(8, most.get());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFinishAllOtherKeysWithinItsMemoryWhateverIsBehindOne(boolean hangs) {
        sendKeys(400, 10_000, STUCK, "other");
        sendKeys(1, 0, keys(1000));
        byKey().attempts(1, Duration.ZERO).start(message -> {
            if (hangs) {
                hangOrFinish(message);
            } else {
                failOrFinish(message);
            }
        });

        await("the other keys", () -> {
            assertTrue(metric("listener.buffer.used.bytes") <= MEMORY_BYTES + 8 * 10_200);
            return finished.get() == 1400 && metric("listener.keys.open") == 1;
        });
        assertEquals(0, committed(0));

        release.complete(true);
        awaitCommitted(0, 1800);
        assertEquals(1800, finished.get());
        assertTrue(metric("listener.records.reread") > 0);
    }

    // Each of 20 keys has 100 records in a row. Together they are eight times the memory.
    @Test
    void shouldReachAndFinishKeysWhoseRecordsComeInRuns() {
        Stream.of(keys(20)).forEach(key -> sendKeys(100, 1000, key));
        byKey().workers(32).start(message -> {
            release.get();
            finish(message);
        });
        await("the cursor at the end", () -> commit().metadata().startsWith("tidemark.keys:1:2000:"));

        release.complete(true);
        awaitCommitted(0, 2000);
        assertEquals(2000, finished.get());
    }

    // The fast records make the listener give each worker many keys in a row.
    @Test
    void shouldHoldNoKeyBehindASlowOneOnTheSameWorker() {
        sendKeys(1, 0, keys(20_000));
        sendKeys(1, 0, STUCK);
        sendKeys(1, 0, keys(2000));
        byKey(client).workers(2).start(this::hangOrFinish);

        awaitFinished(22_000);
        awaitCommitted(0, 20_000);
    }

    @Test
    void shouldReportTheOldestStuckKeyWithoutNamingIt() {
        try (CapturedLog log = new CapturedLog(Listener.class)) {
            sendKeys(1, 0, "fine", STUCK, "also-failing");
            Listener listener = byKey().attempts(1, Duration.ZERO).start(message -> {
                if (keyOf(message).equals("also-failing")) {
                    throw new IOException("later");
                }
                failOrFinish(message);
            });
            await("two failing keys", () -> metric("listener.keys.failing") == 2);

            List<ListenerStatus.Failure> failures = listener.status().failures();
            assertEquals(
                    List.of(1L),
                    failures.stream().map(ListenerStatus.Failure::offset).toList());
            assertTrue(failures.get(0).isStuck() && failures.get(0).holdsOnlyKey());
            assertEquals(ListenerStatus.State.RUNNING, listener.status().state());
            listener.close();
            String lines = String.join("\n", log.remaining());
            assertTrue(lines.contains("a key is stuck at a record that keeps failing"), lines);
            assertFalse((lines + listener.status() + small.metrics()).contains(STUCK));
        }
    }

    @Test
    void shouldReportOneOfSeveralHungKeysAndReplaceTheirWorkers() {
        sendKeys(1, 0, STUCK, "k0", "k1", "free");
        Listener listener = byKey().workers(3)
                .consumer(config -> config.maxPollInterval(Duration.ofMillis(100)))
                .start(message -> {
                    if (!keyOf(message).equals("free")) {
                        release.get();
                    }
                    finish(message);
                });

        awaitFinished(1);
        assertEquals(0, awaitStuck(listener).offset());
        assertEquals(1, listener.status().failures().size());
        assertTrue(listener.status().isHealthy());
    }

    @Test
    void shouldLetThePartitionWaitAtTheMostFailingKeysAndStillCommit() {
        sendKeys(1, 0, "fine");
        sendKeys(1, 0, keys(4000));
        Listener listener = byKey().temporaryError(IOException.class).start(message -> {
            if (!keyOf(message).equals("fine") && !release.isDone()) {
                throw new IOException("down");
            }
            finish(message);
        });

        await("a waiting partition", () -> listener.status().failures().size() == 2);
        ListenerStatus.Failure whole = listener.status().failures().get(1);
        assertEquals(List.of(0, -1L), List.of(whole.partition(), whole.offset()));
        assertTrue(whole.error().getMessage().startsWith("a whole partition waits"));
        assertEquals(ListenerStatus.State.STUCK, listener.status().state());
        assertEquals(3756, metric("listener.keys.failing"));
        awaitCommitted(0, 1);
        await("all of them in a commit", () -> commit().metadata().startsWith("tidemark.keys:2:3757:"));

        release.complete(true);
        awaitCommitted(0, 4001);
        await("a healthy listener", () -> listener.status().failures().isEmpty());
    }

    // The least memory allows the errors of 256 keys that are awake, and of 256 sleepers.
    @Test
    void shouldBoundTheErrorsOfAllPartitions() {
        Set<Throwable> errors = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
        client.admin().addPartitions("in", 16);
        IntStream.range(0, 16 * 300)
                .forEach(i -> producer.send(IN.record("k" + i, "").withPartition(i % 16), (position, failure) -> {}));
        producer.flush();
        Listener listener = byKey().workers(64)
                .temporaryError(IOException.class)
                .start(message -> {
                    IOException error = new IOException("down");
                    errors.add(error);
                    throw error;
                });

        await("all keys", () -> metric("listener.keys.failing") == 16 * 300);
        listener.pause();
        await("few errors", () -> {
            System.gc();
            return errors.size() <= 3 * 256 + 2 * 64;
        });
    }

    @Test
    void shouldMakeNoDeadLetterOfATemporaryError() {
        sendKeys(3, 0, STUCK, "other");
        Listener listener = byKey().attempts(1, Duration.ZERO)
                .deadLetters("dead")
                .temporaryError(IOException.class)
                .start(this::failOrFinish);
        awaitStuck(listener);
        awaitFinished(3);

        release.complete(true);
        awaitCommitted(0, 6);
        assertEquals(0, listener.status().deadLetters());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRunRetriesAtOnceAndLeaveHalfOfTheWorkersToNewRecords(boolean isDelayed) {
        AtomicInteger retrying = new AtomicInteger();
        CountDownLatch mayFinishNew = new CountDownLatch(1);
        sendKeys(1, 0, keys(8));
        IntStream.range(0, 200).forEach(i -> sendKeys(1, 0, "new" + i));
        Listener.Builder<String> builder = byKey().backoff(Duration.ZERO);
        (isDelayed ? builder.retryAfter(Duration.ofMillis(1)) : builder).start(message -> {
            if (keyOf(message).startsWith("new")) {
                // Slow, so that new records are waiting whenever a retry is due.
                mayFinishNew.await(10, MILLISECONDS);
            } else if (message.attempt() == 1) {
                throw new IOException("the first attempt");
            } else {
                retrying.incrementAndGet();
                release.get();
            }
            finish(message);
        });

        awaitFinished(200);
        await("all retries at once", () -> retrying.get() == 8);
        release.complete(true);
        awaitFinished(208);
        await("no waiting copy", () -> metric("listener.records.waiting") == 0);
    }

    @Test
    void shouldSendInTheOrderOfEachKey() {
        sendKeys(50, 0, keys(20));
        byKey().start(message -> message.send(OUT, keyOf(message), message.value()));
        awaitCommitted(0, 1000);

        Map<String, List<Integer>> numbers = read("out").stream()
                .collect(groupingBy(
                        record -> new String(record.key(), UTF_8),
                        mapping(record -> numberOf(new String(record.value(), UTF_8)), toList())));
        assertEquals(20, numbers.size());
        numbers.values()
                .forEach(found -> assertEquals(IntStream.range(0, 50).boxed().toList(), found));
    }

    @Test
    void shouldBeginNoRecordWhilePaused() {
        Listener listener = byKey().autoStart(false).start(this::finish);
        listener.pause();
        listener.start();
        sendKeys(5, 0, keys(5));
        await("waiting records", () -> metric("listener.buffer.used.bytes") > 0);
        assertEquals(0, finished.get());

        listener.resume();
        awaitCommitted(0, 25);
    }

    @Test
    void shouldRunHandlersInTheCallerOfItsExecutor() {
        sendKeys(10, 0, keys(30));
        byKey().executor(Runnable::run).deadLetters("dead").start(this::finish);

        awaitCommitted(0, 300);
        assertEquals(300, finished.get());
    }

    @Test
    void shouldRefuseTransactionsAndBatches() {
        Exception transactions = assertThrows(
                IllegalArgumentException.class, () -> byKey().transactional().start(this::finish));
        Exception batches = assertThrows(IllegalArgumentException.class, () -> byKey().startBatches(10, all -> {}));

        assertTrue(transactions.getMessage().contains("cannot be combined with transactional, because"));
        assertTrue(batches.getMessage().contains("cannot be combined with batches, because"));
    }
}
