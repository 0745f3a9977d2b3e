package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The compacted topic of a {@link SampleCluster}. */
final class SampleTable {
    static final String TOPIC = "table";

    private static final int RECORDS = 300;

    private SampleTable() {}

    /** Writes unique keys, overwritten keys and tombstones, and waits until most superseded values are gone. */
    static void write(Client client, int replicas) {
        client.admin()
                .createTopic(NewTopic.builder(TOPIC)
                        .partitions(1)
                        .replicationFactor(replicas)
                        .setting("cleanup.policy", "compact")
                        .setting("segment.bytes", "2048")
                        .setting("min.cleanable.dirty.ratio", "0.01")
                        .build());
        try (Producer producer = client.producer()) {
            for (int i = 0; i < RECORDS; i++) {
                String key = i % 25 == 0 ? "once-" + i : "key-" + i % 7;
                byte[] value = key.equals("key-3") && i > RECORDS / 2 ? null : ("value-" + i).getBytes(UTF_8);
                producer.send(TOPIC, key.getBytes(UTF_8), value).join();
            }
        }
        Await.until(() -> "compaction", () -> records(client).size() < RECORDS / 4);
    }

    /** Returns a line for the last record of each key that is not deleted, which compaction does not change. */
    static List<String> read(Client client) {
        Map<String, String> lines = new TreeMap<>();
        for (ConsumedRecord record : records(client)) {
            String key = SampleCluster.text(record.key());
            lines.put(key, key + " " + record.offset() + " " + SampleCluster.text(record.value()));
            if (record.value() == null) {
                lines.remove(key);
            }
        }
        return List.copyOf(lines.values());
    }

    private static List<ConsumedRecord> records(Client client) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
            Await.until(() -> "the end of the compacted topic", () -> {
                records.addAll(consumer.poll(Duration.ofMillis(10)));
                return consumer.position(TOPIC, 0) == RECORDS;
            });
        }
        return records;
    }
}
