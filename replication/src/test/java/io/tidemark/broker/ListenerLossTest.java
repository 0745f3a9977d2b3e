package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.client.MissedTombstonesException;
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
import io.tidemark.testing.Sampled;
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
    private final AtomicBoolean isDown = new AtomicBoolean(true);
    private Cluster cluster;
    private Client client;
    private int[] brokers;

    private void start(int count) {
        cluster = new Cluster(root);
        cluster.startAll(count);
        brokers = IntStream.rangeClosed(1, count).toArray();
        client = Client.connect(cluster.addresses());
        client.admin()
                .createTopic(NewTopic.builder("in")
                        .partitions(1)
                        .replicationFactor(count)
                        .durability(NewTopic.Durability.REPLICATED)
                        .build());
        client.admin().createTopic("out", 1, count);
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
    @Sampled(every = 3)
    void shouldFinishTheTurnAndDropTheLostRecords(int count, boolean isTransactional, OffsetReset policy, int slow)
            throws IOException {
        start(count);
        var unused = listen(isTransactional)
                .consumer(config -> config.autoOffsetReset(policy))
                .start(message -> {
                    holdAt("old " + slow, message);
                    copy(message);
                });
        await("the start", () -> metric("consumer.lag.records") == 0);
        send("old", 0, 10);
        isHolding.join();
        await("the buffered records", () -> metric("consumer.records.consumed") == 10);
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

    // Record 4 keeps failing, so its partition is paused.
    @ParameterizedTest
    @ValueSource(ints = {2, 6})
    void shouldNoticeALossWhileARecordFails(int lostFrom) throws IOException {
        start(1);
        send("old", 0, 10);
        startFailingAt("old 4");
        losePower("in", lostFrom);
        send("new", lostFrom, 12);
        await("the loss", () -> lostMetric() == 10 - lostFrom);
        isDown.set(false);

        awaitCommitted(12);
        assertEquals(values("old", 0, Math.max(4, lostFrom)), handled.subList(0, Math.max(4, lostFrom)));
        assertEquals(values("new", lostFrom, 12), handled.subList(Math.max(4, lostFrom), handled.size()));
    }

    // The rebalance drops the record and keeps its retry. The loss begins at the committed offset, so none is reported.
    @Test
    void shouldCountNoAttemptOfALostRecordAgainstTheNewOne() throws IOException {
        start(1);
        send("old", 0, 5);
        Listener listener = listen(false)
                .attempts(Integer.MAX_VALUE, Duration.ZERO)
                .start(message -> {
                    failAt("old 4", message);
                    handled.add(message.value() + " attempt " + message.attempt());
                });
        await("the failure", () -> !listener.status().failures().isEmpty());
        listener.pause();
        awaitCommitted(4);
        try (Consumer other =
                client.consumer(ConsumerConfig.builder().groupId("g").build())) {
            // Until this member polls again, the next rebalance leaves the listener without partitions.
            other.subscribe("out");
            await(
                    "a rebalance",
                    () -> other.poll(Duration.ofMillis(10)).isEmpty()
                            && !other.assignment().isEmpty());
            try (Consumer third =
                    client.consumer(ConsumerConfig.builder().groupId("g").build())) {
                third.subscribe("out");
                await(
                        "the revocation",
                        () -> third.poll(Duration.ofMillis(10)).isEmpty()
                                && listener.status().partitions().isEmpty());
                listener.resume();
                losePower("in", 4);
                send("new", 4, 5);
                await("the new record", () -> {
                    other.poll(Duration.ZERO);
                    third.poll(Duration.ofMillis(10));
                    return handled.size() == 5;
                });
            }
        }
        assertEquals("new 4 attempt 1", handled.get(4));
    }

    @Test
    void shouldKeepDeletedRecordsInItsBufferThroughAnElection() throws IOException {
        start(1);
        send("old", 0, 10);
        startFailingAt("old 2");
        client.admin().deleteRecords("in", 0, 4);
        long buffered = metric("listener.buffer.used.bytes");
        cluster.close(1);
        cluster.start(1);
        send("old", 10, 11);
        await("the check's record", () -> metric("listener.buffer.used.bytes") > buffered);
        isDown.set(false);

        awaitCommitted(11);
        assertEquals(values("old", 0, 11), handled);
    }

    @Test
    @Tag("long")
    void shouldStillNoticeAMissedTombstoneAfterAnElection() {
        start(1);
        Listener listener = removeTombstoneWhileARecordFails(2000);

        cluster.close(1);
        cluster.start(1);

        awaitMissedTombstone(listener);
    }

    // The failing record exceeds the listener's memory, so the listener drops it and fetches it for each attempt.
    @Test
    void shouldStillNoticeAMissedTombstoneWhileShortOfMemory() {
        int limit = 256 * 1024;
        start(1);
        client.close();
        client = Client.connect(
                cluster.addresses(), ClientConfig.builder().prefetchBytes(limit).build());

        awaitMissedTombstone(removeTombstoneWhileARecordFails(limit + 1));
    }

    /** Each value fills a segment. The listener handles key "a", and misses its tombstone while "b" fails. */
    private Listener removeTombstoneWhileARecordFails(int failingBytes) {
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
                                "0"));
        String padding = "x".repeat(2000);
        String failing = "b".repeat(failingBytes);
        Producer producer = client.producer();
        producer.send(IN, "a", padding).join();
        producer.send(IN, "b", failing).join();
        Listener listener = startFailingAt(failing);
        // More than the consumer fetches ahead.
        Stream.of("c", "d", "e", "f")
                .forEach(key -> producer.send(IN, key, padding).join());
        producer.send(IN, "a", null).join();
        await("the tombstone's removal", () -> {
            producer.send(IN, "g", padding).join();
            return ListenerCase.read(client, "in").stream().noneMatch(record -> record.key()[0] == 'a');
        });
        return listener;
    }

    private static void awaitMissedTombstone(Listener listener) {
        await(
                "the missed tombstone",
                () -> listener.status().failures().stream()
                        .anyMatch(failure -> failure.error() instanceof MissedTombstonesException));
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
        await("the buffered copies", () -> metric("consumer.records.consumed") == 8);
        loseCopies();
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

    // The large copy keeps failing, so the committed offset stays one of the lost log.
    @Test
    void shouldNotDeleteNewCopiesAtFinishedOffsets() throws IOException {
        start(1);
        String large = "x".repeat(100_000);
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
        loseCopies();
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

    // Record 2 keeps failing, or 6 hangs. Each has a key of its own, and all others are finished up to offset 10.
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void shouldHandleAllNewRecordsBelowTheCursorOfKeys(boolean isTakenOver, boolean hangs) throws IOException {
        start(1);
        send("old", 0, 10);
        Listener listener = listen(false)
                .orderedByKey()
                .workers(2)
                .temporaryError(IOException.class)
                .backoff(Duration.ZERO)
                .start(message -> {
                    if (hangs) {
                        holdAt("old 6", message);
                    } else if (isDown.get()) {
                        failAt("old 2", message);
                    }
                    handled.add(message.value());
                });
        await("the other records", () -> listener.status().handled() == 9);
        if (isTakenOver) {
            listener.stop();
        }
        losePower("in", 4);
        send("new", 4, 14);
        listener.start();

        // The new record at offset 6 has the key of the one that hangs.
        await("the new records", () -> handled.size() == (hangs ? 18 : 19));
        awaitCommitted(hangs ? 4 : 2);
        isDown.set(false);
        mayContinue.complete(true);
        awaitCommitted(14);
        assertEquals(
                Stream.concat(values("old", 0, 10).stream(), values("new", 4, 14).stream())
                        .sorted()
                        .toList(),
                handled.stream().sorted().toList());
    }

    // The scan for the key of record 7 must not tell that of record 6, which still hangs, that it misses nothing.
    @Test
    void shouldKeepTheNewRecordOfAKeyThatHangsInALostOne() throws IOException {
        start(1);
        send("old", 0, 8);
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        Listener listener = listen(false).orderedByKey().workers(3).start(message -> {
            holdAt("old 6", message);
            if (message.value().equals("old 7")) {
                mayEnd.get();
            }
            handled.add(message.value());
        });
        await("the other records", () -> listener.status().handled() == 6 && metric("listener.keys.open") == 2);
        losePower("in", 4);
        await("the loss", () -> lostMetric() == 4);
        mayEnd.complete(true);
        await("the scan", () -> metric("listener.keys.open") == 1);

        send("new", 4, 8);
        await("the last record", () -> handled.contains("new 7"));
        mayContinue.complete(true);
        awaitCommitted(8);
        assertTrue(handled.contains("new 6"));
    }

    // The open key's offset is beyond the new end of the log, and its commit has no epoch of its own.
    @Test
    void shouldFindALossWhileItReadsAgainForAKey() throws IOException {
        start(1);
        send("old", 0, 10);
        Listener listener = listen(false).orderedByKey().workers(2).start(message -> {
            failAt("old 2", message);
            failAt("old 8", message);
            handled.add(message.value());
        });
        await("the other records", () -> listener.status().handled() == 8);
        listener.stop();
        losePower("in", 4);
        listener.start();
        await("the loss", () -> lostMetric() == 6);

        send("new", 4, 10);
        await("the new records", () -> handled.containsAll(values("new", 4, 10)));
        assertEquals(14, handled.size());
    }

    @Test
    void shouldKeepTheBufferedCopiesOfKeysAndHandleTheNewOnes() throws IOException {
        start(1);
        listen(false).orderedByKey().workers(3).retryAfter(Duration.ofMillis(1)).start(message -> {
            if (message.attempt() == 1) {
                throw new IOException("the first attempt");
            }
            holdAt("old 0", message);
            holdAt("old 1", message);
            handled.add(message.value());
        });
        send("old", 0, 4);
        await("the other copies", () -> handled.size() == 2);
        awaitCommitted(4);
        loseCopies();
        await("the loss", () -> lostMetric() == 4);
        send("new", 4, 10);
        awaitCommitted(10);
        mayContinue.complete(true);

        await("all records", () -> handled.size() == 10);
        assertEquals(10, handled.stream().distinct().count());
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

    /** Returns once the value has failed. It keeps failing while {@link #isDown}. */
    private Listener startFailingAt(String value) {
        Listener listener = listen(false)
                .temporaryError(IOException.class)
                .backoff(Duration.ZERO)
                .start(message -> {
                    if (isDown.get()) {
                        failAt(value, message);
                    }
                    handled.add(message.value());
                });
        await("the failure", () -> listener.status().state() == ListenerStatus.State.STUCK);
        return listener;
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

    /** A retry topic is fsynced. So once a checkpoint has counted the copies, their loss needs consent. */
    private void loseCopies() throws IOException {
        losePower(RETRIES, 0);
        await("a leader of the retry topic", () -> {
            client.admin().electUnclean(RETRIES);
            return cluster.isAlive(cluster.state(RETRIES, 0).leader());
        });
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

    /** Returns -1 if the client does not have the metric yet. */
    private long metric(String name) {
        return client.metrics().stream()
                .filter(metric -> metric.name().endsWith(name))
                .mapToLong(Metric::value)
                .max()
                .orElse(-1);
    }
}
