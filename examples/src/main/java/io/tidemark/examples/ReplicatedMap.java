package io.tidemark.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A map on a compacted topic. Each instance writes to the topic and builds its own copy by reading it. */
public final class ReplicatedMap implements AutoCloseable {
    static final String TOPIC = "prices";

    private final Producer producer;
    private final Consumer consumer;
    private final Map<String, String> entries = new HashMap<>();

    ReplicatedMap(Client client) {
        producer = client.producer();
        // No group: every instance needs all partitions, from the beginning.
        consumer = client.consumer();
        consumer.assign(TOPIC);
    }

    void put(String key, String value) {
        producer.send(TOPIC, key.getBytes(UTF_8), value.getBytes(UTF_8)).join();
    }

    void remove(String key) {
        producer.send(TOPIC, key.getBytes(UTF_8), null).join();
    }

    /** Returns the entries, including every write that any instance completed before this call. */
    Map<String, String> read() {
        consumer.readBarrier(consumer.assignment()).forEach((partition, end) -> {
            // Compare positions, because compaction may have removed the record just below the end.
            while (consumer.position(partition) < end && !Thread.currentThread().isInterrupted()) {
                poll();
            }
        });
        return new TreeMap<>(entries);
    }

    private void poll() {
        try {
            consumer.poll(Duration.ofMillis(100)).forEach(this::apply);
        } catch (RecordsLostException e) {
            if (e.fromOffset() < consumer.position(new TopicPartition(e.topic(), e.partition()))) {
                // An unclean election has lost writes that are in this copy. A new instance builds a correct one.
                throw e;
            }
            // Salvage has removed corrupt records, at which every instance would stop.
            System.out.println("some keys may have older values: " + e.getMessage());
            consumer.seek(e.topic(), e.partition(), e.toOffset());
        }
    }

    private void apply(ConsumedRecord record) {
        String key = new String(record.key(), UTF_8);
        byte[] value = record.value();
        if (value == null) {
            entries.remove(key);
        } else {
            entries.put(key, new String(value, UTF_8));
        }
    }

    @Override
    public void close() {
        consumer.close();
        producer.close();
    }

    public static void main(String[] args) throws Exception {
        try (var cluster = new ExampleCluster()) {
            run(cluster).forEach(copy -> System.out.println("an instance has " + copy));
        }
    }

    /** Returns the entries of two instances that write, and of one that starts afterwards. */
    static List<Map<String, String>> run(ExampleCluster cluster) {
        try (Client client = cluster.connect()) {
            client.admin()
                    .createTopic(NewTopic.builder(TOPIC)
                            .partitions(1)
                            .replicationFactor(3)
                            .setting("cleanup.policy", "compact")
                            .setting("max.compaction.lag.ms", "500")
                            .build());
            try (var first = new ReplicatedMap(client);
                    var second = new ReplicatedMap(client)) {
                for (int price = 1; price <= 100; price++) {
                    first.put("apple", Integer.toString(price));
                    second.put("pear", Integer.toString(2 * price));
                }
                System.out.println("before the crash: " + first.read());
                cluster.crashLeaderOf(new TopicPartition(TOPIC, 0));
                first.put("plum", "7");
                second.remove("apple");
                try (var late = new ReplicatedMap(client)) {
                    return List.of(first.read(), second.read(), late.read());
                }
            }
        }
    }
}
