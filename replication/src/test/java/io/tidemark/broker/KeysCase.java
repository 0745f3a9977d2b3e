package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordPosition;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Listeners that are ordered by key, on the first partition of "in". Each value starts with the record's number within
 * its key. The listener's client has the least memory, so that a few hundred KiB make a key forget records.
 */
abstract class KeysCase extends ListenerCase {
    static final TopicPartition FIRST = new TopicPartition("in", 0);
    static final int MEMORY_BYTES = 256 * 1024;
    static final String STUCK = "secret-customer";

    final CompletableFuture<Boolean> release = new CompletableFuture<>();
    final AtomicInteger finished = new AtomicInteger();
    final List<String> violations = new CopyOnWriteArrayList<>();
    Client small;

    private final Map<String, Integer> sent = new HashMap<>();
    private final Map<String, Integer> next = new ConcurrentHashMap<>();
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    @BeforeEach
    void connect() {
        small = newProcess();
    }

    @AfterEach
    void releaseAndCheck() {
        release.complete(true);
        small.close();
        assertEquals(List.of(), violations);
    }

    Client newProcess() {
        return broker.client(ClientConfig.builder().prefetchBytes(MEMORY_BYTES).build());
    }

    Listener.Builder<String> byKey() {
        return byKey(small);
    }

    Listener.Builder<String> byKey(Client process) {
        return process.listen(IN, "g").orderedByKey().workers(8);
    }

    /** Sends one record for each of these keys in turn, so many times. */
    void sendKeys(int times, int paddingBytes, String... keys) {
        List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
        for (int i = 0; i < times; i++) {
            for (String key : keys) {
                sends.add(producer.send(
                        IN.record(key, nextValue(key, paddingBytes)).withPartition(0)));
            }
        }
        sends.forEach(CompletableFuture::join);
    }

    String nextValue(String key, int paddingBytes) {
        return (sent.merge(key, 1, Integer::sum) - 1) + " " + "x".repeat(paddingBytes);
    }

    static String[] keys(int count) {
        String[] keys = new String[count];
        Arrays.setAll(keys, index -> "k" + index);
        return keys;
    }

    static String keyOf(Message<String> message) {
        return new String(message.record().key(), UTF_8);
    }

    static int numberOf(String value) {
        return Integer.parseInt(value.substring(0, value.indexOf(' ')));
    }

    /** Finishes a record, which must be the next of its key. */
    void finish(Message<String> message) {
        String key = keyOf(message);
        int expected = next.getOrDefault(key, 0);
        if (!running.add(key) || numberOf(message.value()) != expected) {
            violations.add("key=" + key + ", expected=" + expected + ", found=" + numberOf(message.value()));
        }
        next.put(key, numberOf(message.value()) + 1);
        running.remove(key);
        finished.incrementAndGet();
    }

    void expectNext(String key, int number) {
        next.put(key, number);
    }

    /** Fails for {@link #STUCK} until the release. */
    void failOrFinish(Message<String> message) throws IOException {
        if (keyOf(message).equals(STUCK) && !release.isDone()) {
            throw new IOException("cannot handle it");
        }
        finish(message);
    }

    /** Waits in {@link #STUCK} for the release. */
    void hangOrFinish(Message<String> message) throws Exception {
        if (keyOf(message).equals(STUCK)) {
            release.get();
        }
        finish(message);
    }

    void awaitFinished(int count) {
        await(count + " finished records", () -> finished.get() >= count);
    }

    OffsetAndMetadata commit() {
        return client.admin().listConsumerGroupOffsets("g").getOrDefault(FIRST, new OffsetAndMetadata(0));
    }

    long metric(String name) {
        return new Series(small::metrics).value(name, "group", "g");
    }
}
