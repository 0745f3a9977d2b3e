package io.tidemark.examples;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three brokers in this process, with a temporary directory and an in-memory coordination store. */
final class ExampleCluster implements AutoCloseable {
    private final Path directory = Files.createTempDirectory("tidemark-example");
    private final LocalStore store = LocalStore.create();
    private final List<Coordination> connections = new ArrayList<>();
    private final List<Broker> brokers = new ArrayList<>();

    ExampleCluster() throws IOException {
        for (int id = 1; id <= 3; id++) {
            var config = BrokerConfig.builder()
                    .brokerId(id)
                    .dataDirectory(directory.resolve("broker-" + id))
                    .coordination("local:")
                    .build();
            Coordination connection = store.connect(CoordinationConfig.defaults());
            connections.add(connection);
            brokers.add(Broker.start(config, connection));
        }
        // The controller rejects three replicas until it has seen all registrations.
        while (!brokers.stream().allMatch(this::knowsAllBrokers)) {
            if (Thread.currentThread().isInterrupted()) {
                close();
                throw new InterruptedIOException("interrupted while the brokers started");
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    private boolean knowsAllBrokers(Broker broker) {
        return broker.metrics().stream()
                .anyMatch(metric -> metric.name().equals("brokers.registered") && metric.value() == brokers.size());
    }

    List<Broker> brokers() {
        return brokers;
    }

    Client connect() {
        return Client.connect(brokers.stream().map(Broker::address).collect(Collectors.joining(",")));
    }

    /** Stops a broker without moving its leaderships or flushing its logs. */
    void crash(int brokerId) {
        System.out.println("crashing broker " + brokerId);
        brokers.get(brokerId - 1).abort();
        connections.get(brokerId - 1).close();
    }

    void crashLeaderOf(TopicPartition partition) {
        try (Client client = connect()) {
            var topic = client.admin().describeTopic(partition.topic());
            crash(topic.partitions().get(partition.partition()).leader());
        }
    }

    @Override
    public void close() throws IOException {
        brokers.forEach(Broker::abort);
        connections.forEach(Coordination::close);
        store.close();
        delete(directory);
    }

    static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
