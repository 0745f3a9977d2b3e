package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.client.internal.support.TopicNames;
import io.tidemark.log.TopicPartition;
import io.tidemark.metrics.Metric;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Retries that wait in a topic, while their partition continues. */
@Tag("slow")
class ListenerDelaysTest extends ListenerCase {
    private static final String RETRIES = "in.g.tidemark-retry";
    private static final Duration SHORT = Duration.ofMillis(1);
    private static final Duration LONG = Duration.ofHours(1);

    private Listener.Builder<String> listen(boolean isTransactional, Duration... delays) {
        Listener.Builder<String> builder = client.listen(IN, "g").retryAfter(delays);
        return isTransactional ? builder.transactional() : builder;
    }

    private long metric(String name) {
        return client.metrics().stream()
                .filter(metric -> metric.name().equals(name))
                .mapToLong(Metric::value)
                .sum();
    }

    private void note(Message<String> message) {
        handled.add(message.value() + message.attempt());
    }

    private void noteAndFail(Message<String> message) {
        note(message);
        throw new IllegalStateException("fails");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldShowTheOriginalInEachAttemptAndInTheDeadLetter(boolean isTransactional) {
        send(1, "a");
        producer.send(IN.record("k", "bad").withPartition(1).withTimestamp(7).withHeader("h", null))
                .join();
        send(1, "b");
        List<String> seen = new CopyOnWriteArrayList<>();
        Listener listener = listen(isTransactional, SHORT, SHORT)
                .attempts(2, Duration.ZERO)
                .deadLetters("dead")
                .start(message -> {
                    ConsumedRecord record = message.record();
                    if ("k".equals(message.key())) {
                        seen.add(message.attempt() + " " + record.topic() + record.partition() + "@" + record.offset()
                                + " " + record.timestamp() + " "
                                + record.headers().size());
                    }
                    message.send(OUT, "key", message.value());
                    handle(message);
                });

        await(
                "the dead letter",
                () -> listener.status().deadLetters() == 1 && listener.status().handled() == 2);
        assertEquals(List.of("1 in1@1 7 1", "2 in1@1 7 1", "3 in1@1 7 1", "4 in1@1 7 1"), seen);
        assertEquals(List.of("a", "b"), values(read("out")));
        ConsumedRecord dead = read("dead").get(0);
        DeadLetter letter = DeadLetter.of(dead).orElseThrow();
        assertEquals(new DeadLetter("in", 1, 1, 7, "g", 4, letter.error()), letter);
        assertEquals(1, DeadLetter.originalHeaders(dead).size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCountWaitingRecordsAndDeleteOnlyFinishedOnes(boolean isTransactional) {
        Listener listener = listen(isTransactional, SHORT, LONG).start(this::noteAndFail);
        send(0, "a");
        awaitHandled("a1", "a2");
        send(0, "b");
        awaitHandled("a1", "a2", "b1", "b2");

        TopicPartition first = new TopicPartition(RETRIES, 0);
        try (Consumer consumer = client.consumer()) {
            await(
                    "the deletion",
                    () -> consumer.beginningOffsets(List.of(first)).get(first) >= 2);
        }
        await("the copies", () -> metric("listener.records.delayed") == 4);
        await("the count", () -> listener.waiting() == 2 && metric("listener.records.waiting") == 2);
        assertEquals(
                new ListenerStatus("in", "g", ListenerStatus.State.RUNNING, List.of(0, 1), List.of(), 0, 0),
                listener.status());
        listener.close();
        handled.clear();
        listen(isTransactional, SHORT, SHORT).start(this::note);
        awaitHandled("a3", "b3");
    }

    @ParameterizedTest
    @EnumSource(
            value = OffsetReset.class,
            names = {"LATEST", "NONE"})
    void shouldKeepWaitingRecordsWhenTheOffsetsAreGone(OffsetReset policy) {
        send(0, "a");
        Listener first = listen(false, LONG).start(this::noteAndFail);
        awaitHandled("a1");
        first.close();
        client.admin().deleteConsumerGroup("g");

        listen(false, SHORT).consumer(config -> config.autoOffsetReset(policy)).start(this::note);
        awaitHandled("a1", "a2");
    }

    @Test
    void shouldKeepTheResetPolicyOfOtherReadersOfARetryTopic() {
        Topic<String> topic = Topic.of(RETRIES, ValueCodec.utf8());
        TopicPartition partition = new TopicPartition(RETRIES, 0);
        client.admin().createTopic(RETRIES, 1, 1);
        producer.send(topic, "k", "old").join();
        try (Consumer strict = client.consumer(ConsumerConfig.builder()
                        .autoOffsetReset(OffsetReset.NONE)
                        .build());
                Consumer latest = client.consumer(ConsumerConfig.builder()
                        .groupId("plain")
                        .autoOffsetReset(OffsetReset.LATEST)
                        .build())) {
            strict.assign(List.of(partition));
            strict.seek(partition, 99);
            assertThrows(OffsetOutOfRangeException.class, () -> strict.poll(Duration.ofSeconds(30)));

            latest.subscribe(List.of(RETRIES));
            await("the assignment", () -> {
                assertTrue(latest.poll(SHORT).isEmpty());
                return !latest.assignment().isEmpty();
            });
            assertEquals(1, latest.position(partition));
        }
    }

    @Test
    void shouldFinishWaitingRecordsAfterTheDelaysAreRemoved() {

        AtomicReference<Listener> first = new AtomicReference<>();
        first.set(listen(true, SHORT).start(message -> {
            first.get().pause();
            noteAndFail(message);
        }));
        send(0, "a");
        awaitCommitted(0, 1);
        first.get().close();

        listen().start(this::note);
        awaitHandled("a1", "a2");
    }

    @Test
    void shouldDelayOnlyTheBadRecordOfABatchAndRepeatTheLastDelay() {
        send(0, "a", "b", "bad", "c");
        Listener listener = listen(false, SHORT).startBatches(10, messages -> {
            assertFalse(messages.stream().anyMatch(message -> "bad".equals(message.value()) && message.attempt() < 4));
            messages.forEach(this::note);
        });

        await("all records", () -> listener.status().handled() == 4);
        assertEquals(
                List.of("a1", "b1", "bad4", "c1"), handled.stream().sorted().toList());
    }

    @Test
    void shouldUseNoDelayForFinalAndTemporaryErrors() {
        send(1, "final", "later");
        Listener listener = listen(false, SHORT, LONG)
                .backoff(Duration.ZERO)
                .deadLetters("dead")
                .finalError(NumberFormatException.class)
                .temporaryError(IOException.class)
                .start(message -> {
                    if ("final".equals(message.value())) {
                        throw new NumberFormatException();
                    }
                    throw message.attempt() == 1 ? new IllegalStateException() : new IOException();
                });

        ListenerStatus.Failure failure = awaitStuck(listener);
        assertEquals("1@1", failure.partition() + "@" + failure.offset());
        assertEquals(1, DeadLetter.of(read("dead").get(0)).orElseThrow().attempts());
        assertEquals(List.of("later"), values(read(RETRIES)));
    }

    @Test
    void shouldAdaptAnExistingTopicAndRetryARecordAtTheSizeLimit() {
        client.admin().createTopic(RETRIES, 1, 1);
        send(0, "x".repeat((1 << 20) - 90));
        Listener listener = listen(false, SHORT, SHORT).start(message -> assertEquals(3, message.attempt()));

        await("the third attempt", () -> listener.status().handled() == 1);
        assertEquals("none", client.admin().describeTopic(RETRIES).settings().get("cleanup.policy"));
    }

    @Test
    void shouldGiveEachTopicAndGroupItsOwnLegalName() {
        List<String> names = List.of(
                RetryTopics.nameOf("a.b", "c"),
                RetryTopics.nameOf("a", "b.c"),
                RetryTopics.nameOf("a", "b c"),
                RetryTopics.nameOf("a", "b/c"),
                RetryTopics.nameOf("t".repeat(249), "g"),
                RetryTopics.nameOf("t".repeat(249), "g".repeat(255)));

        assertEquals(names.size(), Set.copyOf(names).size());
        assertTrue(names.stream().allMatch(TopicNames::isLegal));
        assertEquals("a.b.c.af0a4ba623a435de.tidemark-retry", names.get(1));
    }

    @Test
    void shouldRejectInvalidSettings() {
        assertThrows(IllegalArgumentException.class, () -> listen(false, Duration.ZERO));
        assertThrows(IllegalArgumentException.class, () -> listen(false, Duration.ofDays(366)));
        assertThrows(
                IllegalArgumentException.class,
                () -> listen(false, Collections.nCopies(101, LONG).toArray(Duration[]::new)));
        Listener.Builder<String> uncommitted =
                listen(true, LONG).consumer(config -> config.isolationLevel(IsolationLevel.READ_UNCOMMITTED));
        assertThrows(IllegalArgumentException.class, () -> uncommitted.start(this::note));
    }
}
