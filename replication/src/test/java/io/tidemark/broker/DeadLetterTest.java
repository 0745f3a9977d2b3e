package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.Topic;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.ValueCodec;
import io.tidemark.log.RecordHeaders;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters and transactions of listeners. */
@Tag("slow")
class DeadLetterTest extends ListenerCase {
    private Listener.Builder<String> listen(boolean isTransactional) {
        Listener.Builder<String> builder = listen().deadLetters("dead");
        return isTransactional ? builder.transactional() : builder;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTheRecordAndAddItsOriginAndError(boolean isTransactional) {
        client.admin().alterTopic("in", Map.of("durability", "replicated"));
        send(1, "before");
        producer.send(IN.record("k", "bad").withPartition(1).withTimestamp(77).withHeader("h", new byte[] {1}))
                .join();
        send(1, "after");
        Listener listener = listen(isTransactional).start(message -> {
            message.send(OUT, "k", message.value());
            handle(message);
        });
        awaitCommitted(1, 3);

        ConsumedRecord letter = read("dead").get(0);
        String error = "java.lang.IllegalStateException: cannot\nhandle; caused by java.io.IOException: the cause";
        assertEquals(Optional.of(new DeadLetter("in", 1, 1, 77, "g", 3, error)), DeadLetter.of(letter));
        assertEquals(List.of("bad"), values(read("dead")));
        assertArrayEquals("k".getBytes(UTF_8), letter.key());
        assertArrayEquals(new byte[] {1}, letter.header("h"));
        assertEquals(1, DeadLetter.originalHeaders(letter).size());
        assertEquals(List.of("before", "after"), values(read("out")), "a failed attempt sends nothing");
        assertEquals(1, listener.status().deadLetters());
        TopicDescription dead = client.admin().describeTopic("dead");
        assertEquals("none", dead.settings().get("cleanup.policy"));
        assertEquals(NewTopic.Durability.FSYNCED, dead.partitions().get(0).durability());
    }

    @ParameterizedTest
    @CsvSource({"true, FSYNCED", "false, REPLICATED"})
    void shouldFsyncAnExistingTopicOnlyIfAListenerHasCreatedIt(boolean isOwn, NewTopic.Durability expected) {
        NewTopic.Builder dead = NewTopic.builder("dead")
                .partitions(1)
                .durability(NewTopic.Durability.REPLICATED)
                .setting("cleanup.policy", "none");
        if (isOwn) {
            dead.setting("max.message.bytes", "15728640");
        }
        client.admin().createTopic(dead.build());
        send(1, "bad");
        listen(false).start(this::handle);
        awaitCommitted(1, 1);

        assertEquals(
                expected,
                client.admin().describeTopic("dead").partitions().get(0).durability());
        assertEquals(List.of("bad"), values(read("dead")));
    }

    @Test
    void shouldNotRetryWhatCannotBeDecodedAndLetAnotherListenerReadIt() {
        ValueCodec<Integer> numbers =
                ValueCodec.of(number -> new byte[0], bytes -> Integer.valueOf(new String(bytes, UTF_8)));
        send(0, "x", "1");
        for (String[] names : new String[][] {{"in", "dead"}, {"dead", "deader"}}) {
            Listener listener = client.listen(Topic.of(names[0], numbers), "g-" + names[0])
                    .attempts(3, Duration.ofHours(1))
                    .deadLetters(names[1])
                    .start(message -> handled.add("" + message.value()));
            await("a dead letter", () -> listener.status().deadLetters() == 1);
        }

        awaitHandled("1");
        ConsumedRecord twice = read("deader").get(0);
        assertEquals("dead", DeadLetter.of(twice).orElseThrow().topic());
        assertEquals(1, DeadLetter.of(twice).orElseThrow().attempts());
        assertEquals(7, DeadLetter.originalHeaders(twice).size(), "the first origin");
    }

    @ParameterizedTest
    @CsvSource({"false, missing", "false, default", "true, default", "false, small"})
    void shouldStoreARecordNearTheSizeLimit(boolean isTransactional, String deadTopic) {
        if (!deadTopic.equals("missing")) {
            NewTopic.Builder topic = NewTopic.builder("dead").replicationFactor(1);
            client.admin()
                    .createTopic(
                            (deadTopic.equals("small") ? topic.setting("max.message.bytes", "2000") : topic).build());
        }
        byte[] value = new byte[(1 << 20) - 100];
        new Random(1).nextBytes(value);
        producer.send("in", 0, null, value).join();
        listen(isTransactional).start(message -> {
            throw new IllegalStateException("e".repeat(1 << 20));
        });

        awaitCommitted(0, 1);
        assertEquals(1, read("dead").size());
        assertArrayEquals(value, read("dead").get(0).value());
    }

    @Test
    void shouldShortenTheErrorBesideVeryLargeHeaders() {
        byte[] header = new byte[RecordHeaders.BYTES_MAX - 1100];
        producer.send(IN.record(null, "bad").withPartition(0).withHeader("h", header))
                .join();
        listen(false).start(this::handle);

        awaitCommitted(0, 1);
        assertArrayEquals(header, read("dead").get(0).header("h"));
        assertEquals(
                "java.lang.IllegalStateE",
                DeadLetter.of(read("dead").get(0)).orElseThrow().error());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNeitherCommitNorCallTheHandlerWhileTheDeadLetterIsRejected(boolean isTransactional) {
        // A compacted topic rejects a record without a key.
        client.admin()
                .createTopic(NewTopic.builder("dead")
                        .replicationFactor(1)
                        .setting("cleanup.policy", "compact")
                        .build());
        producer.send(IN.record(null, "bad").withPartition(0)).join();
        AtomicInteger attempts = new AtomicInteger();
        Listener listener = listen(isTransactional).start(message -> {
            attempts.addAndGet(message.value().equals("bad") ? 1 : 0);
            handle(message);
        });
        assertEquals(0, awaitStuck(listener).offset());
        send(1, "other");
        awaitHandled("other");
        assertEquals(0, committed(0));

        client.admin().deleteTopic("dead");
        awaitCommitted(0, 1);
        assertEquals(List.of("bad"), values(read("dead")));
        assertEquals(3, attempts.get());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldBlameOnlyTheRecordWhoseSendIsTooLarge(boolean isTransactional) {
        client.admin().alterTopic("out", Map.of("max.message.bytes", "2000"));
        send(0, "a", "large", "b");
        listen(isTransactional)
                .start(message -> message.send(
                        OUT, "k", message.value().repeat(message.value().length() > 1 ? 1000 : 1)));

        awaitCommitted(0, 3);
        assertEquals(List.of("large"), values(read("dead")));
        List<String> sent = values(read("out"));
        assertEquals(
                List.of("a", "b"),
                isTransactional ? sent : sent.stream().distinct().toList());
    }

    @Test
    void shouldCommitPastAbortedRecordsInATransactionOfItsOwn() {
        listen(true).start(this::handle);
        send(0, "a");
        awaitCommitted(0, 1);
        try (Producer shop =
                client.producer(ProducerConfig.builder().transactionalId("shop").build())) {
            shop.beginTransaction();
            TransactionCase.send(shop, "in", 0, "aborted");
            shop.abortTransaction();
        }

        awaitCommitted(0, 3);
        awaitHandled("a");
    }

    @Test
    void shouldFindTheLastHeaderOfAName() {
        producer.send(IN.record(null, "a").withHeader("h", new byte[] {1}).withHeader("h", new byte[] {2}))
                .join();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("in");
            assertEquals(1, consumer.poll(DEADLINE, view -> {
                assertArrayEquals(new byte[] {2}, view.header("h"));
                assertArrayEquals(new byte[] {2}, view.toRecord().header("h"));
                assertNull(view.header("H"));
                assertEquals(Optional.empty(), DeadLetter.of(view.toRecord()));
            }));
        }
    }
}
