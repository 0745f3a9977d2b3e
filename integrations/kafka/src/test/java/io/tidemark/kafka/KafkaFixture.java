package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Brokers 1 to N in this JVM, with two lanes and a Kafka port each. */
final class KafkaFixture implements AutoCloseable {
    static final Duration WAIT = Duration.ofSeconds(60);

    private final LocalStore store = LocalStore.create();
    private final List<Coordination> coordinations = new ArrayList<>();
    private final List<Broker> brokers = new ArrayList<>();
    private Client client;

    static KafkaFixture start(Path root, int count) {
        return start(root, count, config -> {});
    }

    static KafkaFixture start(Path root, int count, Consumer<BrokerConfig.Builder> settings) {
        KafkaFixture fixture = new KafkaFixture();
        try {
            for (int i = 0; i < count; i++) {
                fixture.add(root, settings);
            }
            return fixture;
        } catch (RuntimeException e) {
            fixture.close();
            throw e;
        }
    }

    static BrokerConfig.Builder config(Path root, int id) {
        return BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("broker-" + id))
                .coordination("local:")
                .lanes(2)
                .segmentBytes(16 << 20)
                .sessionTtl(WAIT)
                .replicaLagMax(WAIT)
                .kafkaPort(0);
    }

    Broker add(Path root, Consumer<BrokerConfig.Builder> settings) {
        BrokerConfig.Builder config = config(root, brokers.size() + 1);
        settings.accept(config);
        Coordination coordination = store.connect(CoordinationConfig.builder().build());
        coordinations.add(coordination);
        brokers.add(Broker.start(config.build(), coordination));
        return broker(brokers.size());
    }

    Broker broker(int id) {
        return brokers.get(id - 1);
    }

    /** Returns a native client with all rights, embedded in broker 1. */
    Client client() {
        if (client == null) {
            client = broker(1).client();
        }
        return client;
    }

    String bootstrap() {
        return String.join(
                ",",
                brokers.stream()
                        .flatMap(broker -> broker.kafkaAddress().stream())
                        .toList());
    }

    /** Returns a Kafka client's configuration with these keys and values. */
    Map<String, Object> properties(Object... pairs) {
        Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", bootstrap()));
        for (int i = 0; i < pairs.length; i += 2) {
            properties.put((String) pairs[i], pairs[i + 1]);
        }
        return properties;
    }

    KafkaSocket connect(int id) {
        return new KafkaSocket(broker(id).kafkaAddress().orElseThrow());
    }

    static void await(String what, BooleanSupplier condition) {
        long deadlineNs = System.nanoTime() + WAIT.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - deadlineNs < 0, "timed out waiting for " + what);
            LockSupport.parkNanos(5_000_000);
        }
    }

    @Override
    public void close() {
        brokers.forEach(Broker::abort);
        coordinations.forEach(Coordination::close);
        store.close();
    }
}
