package io.tidemark.backup.internal.restore;

import static io.tidemark.testing.TestDeadline.await;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.Store;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A service with one broker, whose metadata is on its volume, and which restores itself at each start. */
final class Service implements AutoCloseable {
    private final Path root;
    private final Store store;
    private int volumes;
    private Broker broker;
    private Client client;

    Service(Path root, Store store) {
        this.root = root;
        this.store = store;
    }

    Path newVolume() {
        return root.resolve("volume" + ++volumes);
    }

    Path snapshotOf(Path volume) throws IOException {
        final Path snapshot = newVolume();
        for (Path file : Store.files(volume)) {
            final Path copy = snapshot.resolve(volume.relativize(file));
            Files.createDirectories(copy.getParent());
            Files.copy(file, copy);
        }
        return snapshot;
    }

    /** The broker stays open if the start fails. */
    void start(Path volume) {
        startBroker(volume);
        store.restore().ifEmpty().plan(client).run();
        broker.admitClients();
    }

    /** Stops the running instance first. */
    void startBroker(Path volume) {
        close();
        broker = Broker.startEmbeddedOnly(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(volume)
                .coordination("local:")
                .segmentBytes(1 << 20)
                .lanes(1)
                .build());
        client = broker.client();
    }

    Client client() {
        return client;
    }

    String id() {
        return client.admin().describeCluster().clusterId();
    }

    void append(String topic, String value) {
        client.admin()
                .createTopic(NewTopic.builder(topic)
                        .partitions(1)
                        .durability(NewTopic.Durability.REPLICATED)
                        .ifNotExists()
                        .build());
        try (Producer producer = client.producer()) {
            producer.send(topic, null, Cluster.bytes(value)).join();
        }
    }

    /** Returns the values of a topic, or none if it is missing. */
    List<String> records(String topic) {
        final List<String> values = new ArrayList<>();
        if (client.admin().listTopics().contains(topic)) {
            final TopicPartition name = new TopicPartition(topic, 0);
            try (Consumer consumer = client.consumer()) {
                final long end = consumer.readBarrier(List.of(name)).get(name);
                consumer.assign(List.of(name));
                consumer.seekToBeginning();
                await("the end of " + name, () -> {
                    consumer.poll(Duration.ofMillis(5)).forEach(record -> values.add(Cluster.text(record.value())));
                    return consumer.position(name) >= end;
                });
            }
        }
        return values;
    }

    BackupDescription backUp() throws InterruptedException {
        return store.backup().exclusive().runOnce(client);
    }

    void kill() {
        if (broker != null) {
            broker.abort();
        }
        close();
    }

    @Override
    public void close() {
        if (broker != null) {
            client.close();
            broker.close();
            broker = null;
        }
    }
}
