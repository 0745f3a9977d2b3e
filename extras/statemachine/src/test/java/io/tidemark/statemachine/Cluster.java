package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Brokers in this JVM that share an in-memory coordination store. */
final class Cluster implements AutoCloseable {
    private final Path directory;
    private final LocalStore store = LocalStore.create();
    private final Map<Integer, Coordination> sessions = new TreeMap<>();
    private final Map<Integer, Broker> brokers = new TreeMap<>();

    Cluster(Path directory, int count) {
        this.directory = directory;
        for (int id = 1; id <= count; id++) {
            start(id);
        }
    }

    Broker start(int id) {
        final BrokerConfig config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(directory.resolve("broker-" + id))
                .coordination("local:")
                .build();
        sessions.put(id, store.connect(CoordinationConfig.defaults()));
        brokers.put(id, Broker.start(config, sessions.get(id)));
        return broker(id);
    }

    Broker broker(int id) {
        return brokers.get(id);
    }

    void kill(int id) {
        brokers.remove(id).abort();
        sessions.remove(id).close();
    }

    void stop(int id) {
        brokers.remove(id).close();
        sessions.remove(id).close();
    }

    static long startOffset(Client client, String topic) {
        final TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer consumer = client.consumer()) {
            return consumer.beginningOffsets(List.of(partition)).get(partition);
        }
    }

    static void await(String what, BooleanSupplier condition) {
        final long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() < deadlineNs, "timed out waiting for " + what);
            LockSupport.parkNanos(1_000_000);
        }
    }

    static <T extends Throwable> T failure(Class<T> type, CompletableFuture<?> future) {
        return assertInstanceOf(
                type, assertThrows(CompletionException.class, future::join).getCause());
    }

    @Override
    public void close() {
        List.copyOf(brokers.keySet()).forEach(this::kill);
        store.close();
    }
}
