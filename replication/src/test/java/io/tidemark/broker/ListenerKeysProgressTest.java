package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.MissedTombstonesException;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.TidemarkClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the next owner of a partition does with the progress of keys, and what a key finds when it reads again. */
@Tag("slow")
class ListenerKeysProgressTest extends KeysCase {
    /** A static member replaces a killed one without waiting for its session to end. */
    private Listener.Builder<String> member(Client process) {
        return byKey(process)
                .attempts(1, Duration.ZERO)
                .stopTimeout(Duration.ZERO)
                .consumer(config -> config.groupInstanceId("one"));
    }

    private static void kill(Client process) {
        ((TidemarkClient) process).stop();
        await("the end of the client", ((TidemarkClient) process)::hasStopped);
    }

    /** Leaves the group at offset 1, where a key fails, with the other 51 of 101 records finished. */
    private void stopBehindAStuckKey() {
        sendKeys(1, 0, "other");
        sendKeys(50, 0, STUCK, "other");
        try (Listener listener = byKey().start(this::failOrFinish)) {
            await("the other key", () -> listener.status().handled() == 51);
        }
        assertEquals(1, committed(0));
        release.complete(true);
    }

    @Test
    void shouldRepeatNothingInADeployment() {
        sendKeys(200, 0, keys(50));
        sendKeys(5, 0, STUCK, "other");
        Listener previous = byKey().start(this::failOrFinish);
        for (int round = 1; round <= 3; round++) {
            sendKeys(20, 0, keys(50));
            Listener next = byKey().start(this::failOrFinish);
            await("the new member", () -> !next.status().partitions().isEmpty());
            sendKeys(20, 0, keys(50));
            previous.close();
            previous = next;
        }

        awaitFinished(16_005);
        release.complete(true);
        awaitCommitted(0, 16_010);
        assertEquals(16_010, finished.get());
    }

    @Test
    void shouldRepeatNothingThatWasCommittedBehindAHungKeyBeforeAKill() {
        sendKeys(100, 5000, STUCK, "other");
        Client killed = newProcess();
        member(killed).start(this::hangOrFinish);
        // The text has only the one key, and the cursor at the end.
        await("the last commit", () -> commit().metadata().matches("tidemark.keys:1:200:.*:.{8}:.{8}"));
        kill(killed);
        await("the end of the listener", () -> killed.listeners().stream().noneMatch(status -> status.isHealthy()));

        member(small).start(this::hangOrFinish);
        sendKeys(10, 0, "other");
        awaitFinished(110);
        release.complete(true);
        awaitCommitted(0, 210);
        assertEquals(210, finished.get());
    }

    // The second kill counts against all running records. They must still not run one at a time.
    @Test
    void shouldRunTheKeysTogetherAfterTwoKills() {
        sendKeys(1, 0, keys(4));
        for (int start = 0; start < 3; start++) {
            Client process = newProcess();
            CountDownLatch running = new CountDownLatch(4);
            member(process).attempts(3).deadLetters("dead").start(message -> {
                running.countDown();
                release.get();
            });
            await("four running handlers", () -> running.getCount() == 0);
            kill(process);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldMakeOnlyTheFatalRecordADeadLetter(int attempts) {
        sendKeys(3, 0, keys(6));
        send(0, "fatal", "after");
        sendKeys(3, 0, keys(6));
        int crashes = 0;
        while (committed(0) < 38) {
            Client process = newProcess();
            AtomicBoolean isKilled = new AtomicBoolean();
            member(process).attempts(attempts).deadLetters("dead").start(message -> {
                if (message.value().equals("fatal")) {
                    kill(process);
                    isKilled.set(true);
                }
            });
            await("a crash or the end", () -> isKilled.get() || committed(0) == 38);
            crashes += isKilled.get() ? 1 : 0;
            assertTrue(crashes <= attempts + 1, "the attempts, and one crash to begin the search");
        }

        assertEquals(List.of("fatal"), values(read("dead")));
    }

    @Test
    void shouldContinueTheSearchOfAMemberWithoutTheSetting() {
        send(0, "fatal", "after");
        client.admin().alterConsumerGroupOffsets("g", Map.of(FIRST, new OffsetAndMetadata(0, "tidemark.listener:1:2")));

        Listener listener = member(small).deadLetters("dead").start(this::handle);
        try (listener) {
            awaitHandled("after");
        }
        assertEquals(List.of("fatal"), values(read("dead")));
        assertEquals("", commit().metadata());
    }

    @Test
    void shouldSkipNothingInAMemberWithoutTheSetting() {
        stopBehindAStuckKey();

        expectNext("other", 1);
        small.listen(IN, "g").start(this::finish);
        awaitCommitted(0, 101);
        assertEquals(51 + 100, finished.get());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldIgnoreTheProgressAfterAResetOrAMove(boolean keepsMetadata) {
        stopBehindAStuckKey();
        OffsetAndMetadata moved =
                keepsMetadata ? new OffsetAndMetadata(0, commit().metadata()) : new OffsetAndMetadata(1);
        client.admin().alterConsumerGroupOffsets("g", Map.of(FIRST, moved));

        expectNext("other", (int) moved.offset());
        byKey().start(this::finish);
        awaitCommitted(0, 101);
        assertEquals(51 + 101 - moved.offset(), finished.get());
    }

    @Test
    void shouldIgnoreTheProgressOfAnotherTopicWithTheSameName() {
        stopBehindAStuckKey();
        OffsetAndMetadata old = commit();
        client.admin().deleteTopic("in");
        client.admin().createTopic("in", 2, 1);
        producer = client.producer();
        sendKeys(101, 0, "new");
        client.admin().alterConsumerGroupOffsets("g", Map.of(FIRST, old));

        expectNext("new", 1);
        byKey(client).start(this::finish);
        awaitCommitted(0, 101);
        assertEquals(51 + 100, finished.get());
    }

    /** Returns once the stuck key has forgotten its later records, and those below offset 300 are deleted. */
    private Listener deleteBehindAStuckKey(OffsetReset policy) {
        Listener listener =
                byKey().consumer(config -> config.autoOffsetReset(policy)).start(this::failOrSkip);
        await("the start", () -> client.admin().listConsumerGroupOffsets("g").containsKey(FIRST));
        sendKeys(200, 5000, STUCK, "other");
        awaitFinished(200);
        client.admin().deleteRecords("in", 0, 300);
        sendKeys(1, 0, "other");
        // Without a reset, a read for the stuck key can stop the partition before this record.
        if (policy != OffsetReset.NONE) {
            awaitFinished(201);
        }
        release.complete(true);
        return listener;
    }

    /** Notes the records of the stuck key without requiring that they are consecutive. */
    private void failOrSkip(Message<String> message) throws IOException {
        if (keyOf(message).equals(STUCK) && release.isDone()) {
            handled.add(Integer.toString(numberOf(message.value())));
        } else {
            failOrFinish(message);
        }
    }

    @Test
    void shouldBeStuckOnceAKeyNeedsDeletedRecordsWithoutAnyReset() {
        client.admin()
                .alterConsumerGroupOffsets(
                        "g",
                        Map.of(FIRST, new OffsetAndMetadata(0), new TopicPartition("in", 1), new OffsetAndMetadata(0)));
        Listener listener = deleteBehindAStuckKey(OffsetReset.NONE);

        awaitFailure(listener, OffsetOutOfRangeException.class);
        listener.close();
        assertTrue(committed(0) < 300);
    }

    @ParameterizedTest
    @EnumSource(names = {"DEFAULT", "EARLIEST", "LATEST"})
    void shouldCountTheLossAndContinueWithTheRetainedRecords(OffsetReset policy) {
        deleteBehindAStuckKey(policy);

        awaitCommitted(0, 401);
        assertEquals(1, metric("listener.records.lost"));
        assertEquals(201, finished.get());
        assertEquals(
                Stream.iterate(150, number -> number + 1).limit(50).toList(),
                handled.stream()
                        .map(Integer::valueOf)
                        .filter(number -> number >= 150)
                        .toList());
    }

    @Test
    void shouldTakeOverAKeyWhoseRecordsAreDeleted() {
        stopBehindAStuckKey();
        client.admin().deleteRecords("in", 0, 101);
        sendKeys(1, 0, STUCK, "other");
        expectNext(STUCK, 50);
        byKey().start(this::finish);

        awaitCommitted(0, 103);
        assertEquals(53, finished.get());
        assertEquals(1, metric("listener.records.lost"));
    }

    @Test
    void shouldBeStuckIfRecordsBeyondTheCursorAreDeleted() {
        stopBehindAStuckKey();
        sendKeys(2, 0, "other");
        client.admin().deleteRecords("in", 0, 102);
        Listener listener = byKey().start(this::finish);

        awaitFailure(listener, OffsetOutOfRangeException.class);
        listener.close();
        assertEquals(1, committed(0));
        assertEquals(51, finished.get());
    }

    private static void awaitFailure(Listener listener, Class<? extends Throwable> type) {
        await("a failed read", () -> listener.status().failures().stream().anyMatch(failure -> failure.offset() < 0));
        assertInstanceOf(
                type,
                listener.status().failures().stream()
                        .filter(failure -> failure.offset() < 0)
                        .findFirst()
                        .orElseThrow()
                        .error());
    }

    @Test
    void shouldPassMarkersAndAbortedRecordsInAScan() {
        try (Producer transactions =
                client.producer(ProducerConfig.builder().transactionalId("t").build())) {
            for (int round = 0; round < 4; round++) {
                transactions.beginTransaction();
                transactions
                        .send(IN.record(STUCK, nextValue(STUCK, 0)).withPartition(0))
                        .join();
                transactions
                        .send(IN.record("other", nextValue("other", 0)).withPartition(0))
                        .join();
                transactions.commitTransaction();
                transactions.beginTransaction();
                transactions.send(IN.record(STUCK, "aborted").withPartition(0)).join();
                transactions.abortTransaction();
            }
        }
        Listener listener = byKey().start(this::failOrFinish);
        try (listener) {
            await("the cursor at the end", () -> commit().metadata().matches("tidemark.keys:1:20:.*:.{8}:.{8}"));
        }

        release.complete(true);
        byKey().start(this::finish);
        awaitCommitted(0, 20);
        assertEquals(8, finished.get());
    }

    private void compactAtOnce(String deleteRetentionMs) {
        client.admin()
                .alterTopic(
                        "in",
                        Map.of(
                                "cleanup.policy",
                                "compact",
                                "segment.bytes",
                                "1024",
                                "min.cleanable.dirty.ratio",
                                "0",
                                "delete.retention.ms",
                                deleteRetentionMs));
    }

    private void awaitAtMostRecordsOfTheStuckKey(int count) {
        await("the compaction", () -> {
            producer.send(IN.record("filler", "x".repeat(2000)).withPartition(0))
                    .join();
            return read("in").stream()
                            .filter(record -> record.key().length == STUCK.length())
                            .count()
                    <= count;
        });
    }

    @Test
    void shouldContinueWithTheLatestValueOfACompactedKey() {
        stopBehindAStuckKey();
        compactAtOnce("86400000");
        awaitAtMostRecordsOfTheStuckKey(1);

        expectNext(STUCK, 49);
        byKey().start(message -> {
            if (!keyOf(message).equals("filler")) {
                finish(message);
            }
        });
        await("the end", () -> committed(0) > 101);
        assertEquals(52, finished.get());
    }

    // The key has handled its first value, and forgets its tombstone. Another member must notice that too.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Sampled
    void shouldReportAForgottenTombstoneThatCompactionHasRemoved(boolean isTakenOver) {
        sendKeys(1, 0, STUCK);
        Listener first = member(small).start(message -> {
            if (keyOf(message).equals(STUCK) && message.record().offset() > 0) {
                release.get();
            }
        });
        sendKeys(100, 5000, STUCK);
        producer.send(IN.record(STUCK, null).withPartition(0)).join();
        sendKeys(1, 0, "other");
        await(
                "the other key",
                () -> first.status().handled() >= 1 && commit().metadata().contains(":1:103:"));
        compactAtOnce("0");
        awaitAtMostRecordsOfTheStuckKey(0);
        long end = producer.send(IN.record("other", "").withPartition(0)).join().offset() + 1;
        await("a commit after the removal", () -> commit().metadata().contains(":1:" + end + ":"));

        if (isTakenOver) {
            first.close();
        }
        release.complete(true);
        awaitFailure(isTakenOver ? member(small).start(message -> {}) : first, MissedTombstonesException.class);
    }
}
