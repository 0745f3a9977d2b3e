package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/** {@link LocalBrokers} with default settings. */
final class Cluster implements AutoCloseable {
    private final LocalBrokers brokers;

    Cluster(Path directory, int count) {
        brokers = new LocalBrokers(directory);
        for (int id = 1; id <= count; id++) {
            start(id);
        }
        await("the brokers to agree on a controller", () -> ClusterViews.agree(brokers.running()));
    }

    Broker start(int id) {
        return brokers.start(brokers.config(id).build(), CoordinationConfig.builder());
    }

    Broker broker(int id) {
        return brokers.broker(id);
    }

    void kill(int id) {
        brokers.abort(id);
    }

    void stop(int id) {
        brokers.stop(id);
    }

    static long startOffset(Client client, String topic) {
        final TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer consumer = client.consumer()) {
            return consumer.beginningOffsets(List.of(partition)).get(partition);
        }
    }

    static void await(String what, BooleanSupplier condition) {
        TestDeadline.await(what, condition);
    }

    static <T extends Throwable> T failure(Class<T> type, CompletableFuture<?> future) {
        return assertInstanceOf(
                type, assertThrows(CompletionException.class, future::join).getCause());
    }

    @Override
    public void close() {
        brokers.close();
    }
}
