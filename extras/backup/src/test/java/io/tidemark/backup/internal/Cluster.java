package io.tidemark.backup.internal;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.broker.Broker;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Brokers in this JVM, with a client that reaches them over TCP. */
public final class Cluster implements AutoCloseable {
    public final LocalBrokers brokers;
    private Client client;

    public Cluster(Path directory, int count) {
        brokers = new LocalBrokers(directory);
        for (int id = 1; id <= count; id++) {
            start(id);
        }
        await("the brokers to agree on a controller", () -> ClusterViews.agree(brokers.running()));
        reconnect();
    }

    public void start(int id) {
        brokers.start(
                brokers.config(id)
                        .lanes(1)
                        .groupInitialRebalanceDelay(Duration.ZERO)
                        .build(),
                CoordinationConfig.builder());
    }

    /** A restarted broker has another port. */
    public void reconnect() {
        if (client != null) {
            client.close();
        }
        client = Client.connect(brokers.running().stream().map(Broker::address).collect(Collectors.joining(",")));
    }

    public Client client() {
        return client;
    }

    public Admin admin() {
        return client.admin();
    }

    public static byte[] bytes(Object text) {
        return text.toString().getBytes(UTF_8);
    }

    public static String text(byte[] bytes) {
        return bytes == null ? "null" : bytes.length > 200 ? "hash" + Arrays.hashCode(bytes) : new String(bytes, UTF_8);
    }

    public static NewTopic.Builder compacted(String name, int partitions) {
        return NewTopic.builder(name)
                .partitions(partitions)
                .setting("cleanup.policy", "compact")
                .setting("segment.bytes", "4096")
                .setting("min.cleanable.dirty.ratio", "0.01");
    }

    /** Sends records with ten different keys to the first partition. */
    public void fill(String topic, String prefix, int count) {
        try (Producer producer =
                client.producer(ProducerConfig.builder().batchBytes(2048).build())) {
            for (int i = 0; i < count; i++) {
                var unused = producer.send(
                        new ProducerRecord(topic, 0, bytes(prefix + i % 10), bytes(prefix + i + "x".repeat(100))));
            }
        }
    }

    /** Sends this many records of 100 kB to the first partition, whose values begin with the prefix and a number. */
    public void fillLarge(String topic, String prefix, int count) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < count; i++) {
                final byte[] value = Arrays.copyOf(bytes(prefix + i + "."), 100_000);
                // Each gets a batch of its own, so that the chunks have a known size.
                producer.send(new ProducerRecord(topic, 0, null, value)).join();
            }
        }
    }

    public void commit(String group, String topic, long offset) {
        admin().alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)));
    }

    public long committed(String group, String topic) {
        final OffsetAndMetadata offset = admin().listConsumerGroupOffsets(group).get(new TopicPartition(topic, 0));
        return offset == null ? -1 : offset.offset();
    }

    /** Returns each partition's range of offsets, and its committed records with all their fields. */
    public List<String> dump(String topic) {
        return dump(topic, IsolationLevel.READ_COMMITTED);
    }

    public List<String> dump(String topic, IsolationLevel level) {
        final List<String> lines = new ArrayList<>();
        try (Consumer consumer =
                client.consumer(ConsumerConfig.builder().isolationLevel(level).build())) {
            final int partitions = admin().describeTopic(topic).partitions().size();
            for (int number = 0; number < partitions; number++) {
                final TopicPartition name = new TopicPartition(topic, number);
                final long start = consumer.beginningOffsets(List.of(name)).get(name);
                final long end = consumer.endOffsets(List.of(name)).get(name);
                lines.add("# " + start + ".." + end);
                consumer.assign(List.of(name));
                consumer.seek(name, start);
                await("the end of " + name, () -> {
                    consumer.poll(Duration.ofMillis(5)).forEach(record -> lines.add(lineOf(record)));
                    return consumer.position(name) >= end;
                });
            }
        }
        return lines;
    }

    private static String lineOf(ConsumedRecord record) {
        return record.partition() + "@" + record.offset() + " " + record.timestamp() + " " + text(record.key()) + " "
                + text(record.value()) + " "
                + record.headers().stream()
                        .map(header -> header.key() + "=" + text(header.value()))
                        .toList();
    }

    /** Returns the last value of each key that is not deleted. */
    public Map<String, String> state(String topic) {
        final Map<String, String> state = new TreeMap<>();
        dump(topic).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" ", -1))
                .forEach(fields -> state.compute(fields[2], (key, old) -> fields[3].equals("null") ? null : fields[3]));
        return state;
    }

    @Override
    public void close() {
        client.close();
        brokers.close();
    }
}
