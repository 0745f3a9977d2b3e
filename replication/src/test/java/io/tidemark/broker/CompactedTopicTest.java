package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compaction on real brokers, disks and sockets. */
class CompactedTopicTest {
    private static final String TOPIC = "kv";
    /** Larger than a segment, so that each record closes the previous one. */
    private static final byte[] VALUE = new byte[2000];

    @Test
    @Tag("slow")
    void shouldKeepOnlyLiveKeysAndCopyThemToANewReplica(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                assertTrue(client.admin()
                        .createTopic(NewTopic.builder(TOPIC)
                                .assignment(List.of(List.of(1, 2)))
                                .minIsr(1)
                                .setting("cleanup.policy", "compact")
                                .setting("retention.ms", "0")
                                .setting("segment.bytes", "1024")
                                .setting("min.cleanable.dirty.ratio", "0")
                                .build()));
                cluster.awaitSettled(TOPIC);
                assertEquals(
                        "compact",
                        client.admin().describeTopic(TOPIC).settings().get("cleanup.policy"));
                for (String key : List.of("kept", "deleted", "a", "a", "a", "a", "a", "a", "a", "a")) {
                    producer.send(TOPIC, key.getBytes(UTF_8), VALUE).join();
                }
                CompletionException noKey = assertThrows(
                        CompletionException.class,
                        () -> producer.send(TOPIC, null, VALUE).join());
                assertTrue(noKey.toString().contains("key"), noKey::toString);
                producer.send(TOPIC, "deleted".getBytes(UTF_8), null).join();
                producer.send(TOPIC, "end".getBytes(UTF_8), VALUE).join();
                Cluster.await(
                        "compaction", () -> read(client).equals(List.of("kept@0", "a@9", "deleted@10", "end@11")));

                client.admin().alterTopic(TOPIC, Map.of("delete.retention.ms", "0"));
                List<String> live = List.of("kept@0", "a@9", "end@11");
                Cluster.await("tombstone removal", () -> read(client).equals(live));

                assertEquals(
                        1,
                        client.admin()
                                .reassign(List.of(new PartitionMove(TOPIC, 0, List.of(3))))
                                .size());
                Cluster.await(
                        "the move", () -> cluster.state(TOPIC, 0).assignment().equals(List.of(3)));
                cluster.close(3);
                cluster.start(3);
                assertEquals(live, read(client));
                assertEquals(
                        12,
                        producer.send(TOPIC, "a".getBytes(UTF_8), VALUE).join().offset());
            }
        }
    }

    private static List<String> read(Client client) {
        List<String> found = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign(TOPIC);
            consumer.seekToBeginning();
            Cluster.await("the last record", () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> found.add(new String(record.key(), UTF_8) + "@" + record.offset()));
                return found.contains("end@11");
            });
        }
        return found;
    }
}
