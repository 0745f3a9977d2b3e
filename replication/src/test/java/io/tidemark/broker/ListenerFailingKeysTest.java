package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys that keep failing: many at once, through their delays, and in an outage. */
@Tag("slow")
class ListenerFailingKeysTest extends KeysCase {
    private static final Duration HOUR = Duration.ofHours(1);

    /** Fails for the keys of {@link #keys} until the release. */
    private void failNumbered(Message<String> message) throws IOException {
        if (keyOf(message).startsWith("k") && !release.isDone()) {
            throw new IOException("down");
        }
        finish(message);
    }

    @Test
    void shouldServeOtherKeysBesideThousandsThatFailAlsoAfterADeployment() {
        sendKeys(2, 200, keys(3000));
        sendKeys(100, 0, "other");
        try (Listener first = byKey().temporaryError(IOException.class).start(this::failNumbered)) {
            await("the other key", () -> first.status().handled() == 100);
            // A later key, which keeps no error, is shown instead if it becomes stuck first.
            await("the oldest record is stuck", () -> {
                ListenerStatus.Failure shown = first.status().failures().get(0);
                return shown.offset() == 0 && shown.isStuck();
            });
            assertEquals("down", first.status().failures().get(0).error().getMessage());
        }
        byKey().temporaryError(IOException.class).start(this::failNumbered);
        sendKeys(100, 0, "other");
        awaitFinished(200);

        release.complete(true);
        awaitCommitted(0, 6200);
        assertEquals(6200, finished.get());
    }

    @Test
    void shouldKeepTheOrderAndTheDelayThroughADeploymentAndApplyAShorterOne() {
        sendKeys(3, 0, "k0", "other");
        try (Listener first = byKey().retryAfter(HOUR).deadLetters("dead").start(this::failNumbered)) {
            await("a waiting key", () -> first.waiting() == 1 && finished.get() == 3);
            assertTrue(first.status().isHealthy());
        }
        release.complete(true);
        try (Listener second = byKey().retryAfter(HOUR).deadLetters("dead").start(this::failNumbered)) {
            sendKeys(3, 0, "k0", "other");
            await("the other key", () -> second.status().handled() == 3);
            assertEquals(1, second.waiting());
        }
        assertEquals(6, finished.get());

        byKey().retryAfter(Duration.ofMillis(1)).deadLetters("dead").start(message -> {
            handled.add(Integer.toString(message.attempt()));
            finish(message);
        });
        awaitCommitted(0, 12);
        assertEquals(List.of("2", "1", "1", "1", "1", "1"), handled);
        assertEquals(List.of(), read("in.g.tidemark-retry"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeNewKeysAfterAnOutageThatHasFilledThePartitionWithDelays(boolean isTakenOver) {
        sendKeys(1, 0, keys(4000));
        Listener listener = byKey().retryAfter(HOUR).backoff(Duration.ZERO).start(this::failNumbered);
        await("a full partition", () -> metric("listener.keys.failing") == 3756);
        if (isTakenOver) {
            listener.stop();
            listener.start();
        }
        await("a stuck partition", () -> listener.status().state() == ListenerStatus.State.STUCK);

        release.complete(true);
        awaitFinished(500);
        assertEquals(3500, listener.waiting());
    }

    @Test
    void shouldWakeAKeyAfterTemporaryErrorsAlthoughDelayedKeysAreAlwaysDue() {
        sendKeys(1, 0, keys(1000));
        byKey().retryAfter(Duration.ofMillis(1))
                .temporaryError(ConnectException.class)
                .start(message -> {
                    if (keyOf(message).startsWith("k")) {
                        throw new IOException("down");
                    } else if (!release.isDone()) {
                        throw new ConnectException("refused");
                    }
                    finish(message);
                });
        sendKeys(1, 0, "other");
        await("all keys", () -> metric("listener.keys.failing") == 1001);

        release.complete(true);
        awaitFinished(1);
    }

    @Test
    void shouldSkipTheDelaysThatARecordHasWaitedOutUntilOneSucceeds() {
        long hourAgo = System.currentTimeMillis() - HOUR.toMillis();
        List.of("bad", "bad", "bad", "good", "bad")
                .forEach(value -> producer.send(
                                IN.record("key", value).withPartition(0).withTimestamp(hourAgo))
                        .join());
        byKey().retryAfter(Duration.ofMillis(1), Duration.ofMillis(2))
                .deadLetters("dead")
                .start(this::handle);

        awaitCommitted(0, 5);
        assertEquals(
                List.of("0:3", "1:1", "2:1", "4:3"),
                read("dead").stream()
                        .map(record -> DeadLetter.of(record).orElseThrow())
                        .map(letter -> letter.offset() + ":" + letter.attempts())
                        .toList());
    }

    @Test
    void shouldPutARecordWithoutAKeyInTheRetryTopic() {
        producer.send(IN.record(null, "bad").withPartition(0)).join();
        byKey().retryAfter(HOUR).start(this::handle);

        awaitCommitted(0, 1);
        assertEquals(List.of("bad"), values(read("in.g.tidemark-retry")));
    }

    // The first record to fail gets its next attempt only at the release, so no other may use one until then.
    @Test
    void shouldLetOneRecordAtATimeUseItsAttemptsWhileNothingSucceeds() {
        Map<String, Integer> calls = new ConcurrentHashMap<>();
        sendKeys(1, 0, STUCK);
        Listener listener = byKey().attempts(2, Duration.ZERO)
                .deadLetters("dead")
                .start(message -> {
                    int count = calls.merge(keyOf(message), 1, Integer::sum);
                    if (keyOf(message).equals(STUCK) && count == 1) {
                        throw new IOException("down");
                    } else if (keyOf(message).equals(STUCK)) {
                        hangOrFinish(message);
                    } else {
                        failNumbered(message);
                    }
                });
        await("the second attempt", () -> calls.getOrDefault(STUCK, 0) == 2);
        sendKeys(2, 0, keys(300));
        await(
                "further calls",
                () -> calls.values().stream().filter(count -> count > 3).count() == 300);
        assertEquals(0, listener.status().deadLetters());

        release.complete(true);
        awaitCommitted(0, 601);
        assertEquals(601, finished.get());
    }

    @Test
    void shouldMakeDeadLettersOfARunOfBadRecordsOnAQuietTopic() {
        sendKeys(1, 0, keys(20));
        byKey().attempts(3, Duration.ZERO).deadLetters("dead").start(this::failNumbered);

        awaitCommitted(0, 20);
        assertEquals(
                Set.of(3),
                Set.copyOf(read("dead").stream()
                        .map(record -> DeadLetter.of(record).orElseThrow().attempts())
                        .toList()));
    }

    // The first record hangs in its second attempt, so only the successes can make the others use theirs.
    @Test
    void shouldMakeDeadLettersOfARunOfBadRecordsOnceOthersHaveSucceeded() {
        sendKeys(1, 0, STUCK);
        Listener listener = byKey().attempts(3, Duration.ZERO)
                .deadLetters("dead")
                .start(message -> {
                    if (!keyOf(message).equals(STUCK)) {
                        failNumbered(message);
                    } else if (message.attempt() == 1) {
                        throw new IOException("down");
                    } else {
                        hangOrFinish(message);
                    }
                });
        await("the first failure", () -> metric("listener.keys.failing") == 1);
        sendKeys(1, 0, keys(200));
        await("all failures", () -> metric("listener.keys.failing") == 201);
        IntStream.range(0, 30).forEach(i -> sendKeys(1, 0, "other" + i));

        await("the dead letters", () -> listener.status().deadLetters() == 200);
        assertEquals(30, finished.get());
    }

    @Test
    void shouldReadTheLogAFewTimesWhenManyKeysRecoverTogether() {
        sendKeys(200, 100, keys(250));
        byKey().temporaryError(IOException.class).start(this::failNumbered);
        await("the cursor at the end", () -> commit().metadata().startsWith("tidemark.keys:1:50000:"));
        long before = metric("listener.records.reread");

        release.complete(true);
        awaitCommitted(0, 50_000);
        long reread = metric("listener.records.reread") - before;
        assertTrue(reread <= 10 * 50_000, "reread " + reread);
    }
}
