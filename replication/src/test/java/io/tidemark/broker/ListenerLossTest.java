package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.log.TopicPartition;
import io.tidemark.metrics.Metric;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A power failure of all brokers loses records that a listener has read. The topic "out" is fsynced. */
@Tag("slow")
class ListenerLossTest {
    private static final Topic<String> IN = Topic.of("in", ValueCodec.utf8());
    private static final Topic<String> OUT = Topic.of("out", ValueCodec.utf8());
    private static final String RETRIES = "in.g.tidemark-retry";

    @TempDir
    Path root;

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> isHolding = new CompletableFuture<>();
    private final CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
    private Cluster cluster;
    private Client client;
    private int[] brokers;

    private void start(int count) {
        cluster = new Cluster(root);
        cluster.startAll(count);
        brokers = IntStream.rangeClosed(1, count).toArray();
        client = Client.connect(cluster.addresses());
        client.admin().createTopic("in", 1, count);
        client.admin()
                .createTopic(NewTopic.builder("out")
                        .partitions(1)
                        .replicationFactor(count)
                        .durability(NewTopic.Durability.FSYNCED)
                        .build());
        cluster.awaitSettled("in");
    }

    @AfterEach
    void close() {
        mayContinue.complete(true);
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, true"})
    void shouldHandleTheNewRecordsOfARefilledLog(int count, boolean isTransactional) throws IOException {
        start(count);
        send("old", 0, 10);
        try (Listener listener = listen(isTransactional).start(this::copy)) {
            await("the old records", () -> listener.status().handled() == 10);
        }
        losePower("in", 4);
        send("new", 4, 14);

        try (CapturedLog log = new CapturedLog(Listener.class)) {
            Listener listener = listen(isTransactional).start(this::copy);
            awaitCommitted(14);

            assertOutputs(values("old", 0, 10), values("new", 4, 14));
            assertEquals(6, lostMetric());
            assertEquals(List.of(), listener.status().failures());
            assertEquals(
                    List.of("records that the listener had read were lost in a power failure or an unclean election,"
                            + " and it continues at the first lost offset: group=g, topic=in, partition=0,"
                            + " lostFrom=4, lostTo=10"),
                    log.remaining());
        }
    }

    // The handler is in record 2 or 6 from before the failure until the listener has noticed the loss.
    @ParameterizedTest
    @CsvSource({"3, false, DEFAULT, 2", "1, true, DEFAULT, 2", "1, false, EARLIEST, 6", "1, true, LATEST, 6"})
    void shouldFinishTheTurnAndDropTheLostRecords(int count, boolean isTransactional, OffsetReset policy, int slow)
            throws IOException {
        start(count);
        Listener listener = listen(isTransactional)
                .consumer(config -> config.autoOffsetReset(policy))
                .start(message -> {
                    holdAt("old " + slow, message);
                    copy(message);
                });
        await("the start", () -> !listener.status().partitions().isEmpty() && lag() == 0);
        send("old", 0, 10);
        isHolding.join();
        await("the buffered records", () -> lag() == 0);
        losePower("in", 4);
        send("new", 4, 14);
        await("the loss", () -> lostMetric() == 6);
        mayContinue.complete(true);

        awaitCommitted(14);
        assertOutputs(values("old", 0, Math.max(4, slow + 1)), values("new", 4, 14));
        assertEquals(6, lostMetric());
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"1, true", "3, false"})
    void shouldHandleARefilledLogInTheOtherClusters(int count, boolean isTransactional) throws IOException {
        shouldHandleTheNewRecordsOfARefilledLog(count, isTransactional);
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"1, false, DEFAULT, 6", "3, true, DEFAULT, 6", "3, true, EARLIEST, 2", "3, false, LATEST, 2"})
    void shouldDropTheLostRecordsInTheOtherClusters(int count, boolean isTransactional, OffsetReset policy, int slow)
            throws IOException {
        shouldFinishTheTurnAndDropTheLostRecords(count, isTransactional, policy, slow);
    }

    // The turn ends at the failing record. With dead letters, a mark follows at the same offset.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCommitTheEpochOfATransactionThatEndsEarly(boolean hasDeadLetters) throws IOException {
        start(1);
        send("old", 0, 10);
        for (int round = 0; round < 2; round++) {
            Listener.Builder<String> builder = listen(true).attempts(100, Duration.ofHours(1));
            try (Listener listener = (hasDeadLetters ? builder.deadLetters("dead") : builder).start(message -> {
                failAt("old 8", message);
                copy(message);
            })) {
                await("the failure", () -> !listener.status().failures().isEmpty());
            }
            assertEquals(8, committed().offset());
            assertEquals(cluster.state("in", 0).leaderEpoch(), committed().leaderEpoch());
        }
        losePower("in", 4);
        send("new", 4, 14);

        listen(true).start(this::copy);
        awaitCommitted(14);
        assertOutputs(values("old", 0, 8), values("new", 4, 14));
    }

    // No record follows the first loss, so only the leader's reply can tell the epoch before offset 6.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCommitTheFirstLostOffsetAndSurviveASecondFailure(boolean isTransactional) throws IOException {
        start(1);
        send("old", 0, 10);
        try (Listener listener = listen(isTransactional).start(this::copy)) {
            await("the old records", () -> listener.status().handled() == 10);
        }
        int epoch = committed().leaderEpoch();
        losePower("in", 6);
        listen(isTransactional).start(this::copy);
        awaitCommitted(6);
        assertEquals(epoch, committed().leaderEpoch());

        send("second", 6, 9);
        awaitCommitted(9);
        losePower("in", 6);
        send("third", 6, 12);

        awaitCommitted(12);
        assertEquals(
                Stream.of(values("old", 0, 10), values("second", 6, 9), values("third", 6, 12))
                        .flatMap(List::stream)
                        .toList(),
                handled);
    }

    // Record 4 keeps failing. If the loss begins at its offset, no leader reports it.
    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void shouldGiveUpALostRecordAndCountNoAttemptAgainstTheNewOne(int lostFrom) throws IOException {
        start(1);
        send("old", 0, 5);
        Listener listener = listen(false)
                .attempts(Integer.MAX_VALUE, Duration.ZERO)
                .start(message -> {
                    failAt("old 4", message);
                    handled.add(message.value() + (message.attempt() == 1 ? "" : " again"));
                });
        await("the failure", () -> !listener.status().failures().isEmpty());
        listener.pause();
        losePower("in", lostFrom);
        send("new", lostFrom, 6);
        listener.resume();

        awaitCommitted(6);
        assertEquals(values("new", lostFrom, 6), handled.subList(4, handled.size()));
        assertEquals(List.of(), listener.status().failures());
    }

    // The group has committed the originals, so the listener's buffer has the only copies.
    @Test
    void shouldKeepTheBufferedCopiesAndHandleTheNewOnes() throws IOException {
        start(1);
        Listener listener = listen(false)
                .workers(2)
                .retryAfter(Duration.ofMillis(1))
                .start(message -> {
                    if (message.attempt() == 1) {
                        throw new IOException("the first attempt");
                    }
                    holdAt("old 0", message);
                    handled.add(message.value());
                });
        send("old", 0, 4);
        isHolding.join();
        awaitCommitted(4);
        await("the buffered copies", () -> lag() == 0);
        losePower(RETRIES, 0);
        await("the loss", () -> lostMetric() == 4);
        send("new", 4, 10);
        awaitCommitted(10);
        mayContinue.complete(true);

        await("all records", () -> handled.size() == 10);
        assertEquals(
                Stream.concat(values("old", 0, 4).stream(), values("new", 4, 10).stream())
                        .toList(),
                handled);
        assertEquals(List.of(), listener.status().failures());
    }

    // The large copy keeps its partition paused, so the listener commits old offsets before it notices the loss.
    @Test
    void shouldNotDeleteNewCopiesAtFinishedOffsets() throws IOException {
        start(1);
        String large = "x".repeat(100_000);
        AtomicBoolean isDown = new AtomicBoolean(true);
        send("old", 0, 2);
        client.producer().send(IN, null, large).join();
        try (Listener first =
                listen(false).retryAfter(Duration.ofHours(1)).start(message -> failAt(message.value(), message))) {
            await(
                    "the copies",
                    () -> metric("listener.records.waiting") == 3
                            && first.status().isHealthy());
        }
        listen(false)
                .workers(2)
                .retryAfter(Duration.ofMillis(1))
                .temporaryError(IllegalStateException.class)
                .start(message -> {
                    if (message.attempt() == 1) {
                        throw new IOException("the first attempt");
                    } else if (large.equals(message.value()) && isDown.get()) {
                        throw new IllegalStateException("an outage");
                    }
                    holdAt("old 0", message);
                    handled.add(message.value());
                });
        isHolding.join();
        await("the buffered copies", () -> metric("listener.buffer.used.bytes") > large.length());
        losePower(RETRIES, 0);
        send("new", 3, 8);
        awaitCommitted(8);
        mayContinue.complete(true);
        // A round counts the copies above the committed offset 2, and then deletes. So two counts enclose a deletion.
        await("a round", () -> metric("listener.records.waiting") == 3 && handled.size() == 2);
        send("new", 8, 9);
        await("another round", () -> metric("listener.records.waiting") == 4);
        isDown.set(false);

        await("the last record", () -> handled.contains("new 8"));
        assertEquals(values("new", 3, 9), handled.subList(3, handled.size()));
    }

    @Test
    void shouldStopAListenerWithoutAReset() throws IOException {
        start(1);
        send("old", 0, 3);
        Listener listener = listen(false)
                .consumer(config -> config.autoOffsetReset(OffsetReset.NONE))
                .autoStart(false)
                .start(this::copy);
        client.admin().alterConsumerGroupOffsets("g", Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(3)));
        losePower("in", 1);
        send("new", 1, 5);

        listener.start();
        assertInstanceOf(
                RecordsLostException.class, ListenerCase.awaitStuck(listener).error());
        assertEquals(List.of(), handled);
    }

    private Listener.Builder<String> listen(boolean isTransactional) {
        Listener.Builder<String> builder = client.listen(IN, "g");
        return isTransactional ? builder.transactional() : builder;
    }

    private void copy(Message<String> message) {
        handled.add(message.value());
        message.send(OUT, null, message.value());
    }

    private void holdAt(String value, Message<String> message) {
        if (value.equals(message.value())) {
            isHolding.complete(true);
            mayContinue.join();
        }
    }

    private static void failAt(String value, Message<String> message) throws IOException {
        if (value.equals(message.value())) {
            throw new IOException("cannot handle " + value);
        }
    }

    private void losePower(String topic, long fromOffset) throws IOException {
        cluster.cutPower(brokers);
        cluster.loseRecords(topic, 0, fromOffset);
        IntStream.of(brokers).forEach(cluster::start);
    }

    /** Each record has a batch of its own, and the offset in its value. */
    private void send(String prefix, int from, int to) {
        try (Producer producer = client.producer()) {
            for (int offset = from; offset < to; offset++) {
                assertEquals(
                        offset,
                        producer.send(IN, null, prefix + " " + offset).join().offset());
            }
        }
    }

    private static List<String> values(String prefix, int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(offset -> prefix + " " + offset)
                .toList();
    }

    /** A handler can run again after an aborted transaction, but each record has one output. */
    private void assertOutputs(List<String> before, List<String> after) {
        List<String> expected = Stream.concat(before.stream(), after.stream()).toList();
        assertEquals(expected, handled.stream().distinct().toList());
        assertEquals(expected, ListenerCase.values(ListenerCase.read(client, "out")));
    }

    private OffsetAndMetadata committed() {
        return client.admin()
                .listConsumerGroupOffsets("g")
                .getOrDefault(new TopicPartition("in", 0), new OffsetAndMetadata(0));
    }

    private void awaitCommitted(long offset) {
        await("the committed offset " + offset, () -> committed().offset() == offset);
    }

    private long lostMetric() {
        return metric("listener.records.lost");
    }

    /** Returns -1 until the listener's consumer has a reply. */
    private long lag() {
        return metric("consumer.lag.records");
    }

    private long metric(String name) {
        return client.metrics().stream()
                .filter(metric -> metric.name().endsWith(name))
                .mapToLong(Metric::value)
                .max()
                .orElse(-1);
    }
}
