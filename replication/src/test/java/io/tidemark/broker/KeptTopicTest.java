package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.partition.PartitionState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic with {@code cleanup.policy=none} on real brokers. */
class KeptTopicTest {
    private static final String TOPIC = "events";
    private static final byte[] VALUE = new byte[50_000];

    @Test
    void shouldRejectWritesAtTheLimitUntilRecordsAreDeleted(@TempDir Path root) {
        try (Cluster cluster = new Cluster(root)) {
            for (int id = 1; id <= 2; id++) {
                cluster.start(id, config -> config.dataBytesMax(20 * VALUE.length + 10_000));
            }
            cluster.awaitBrokersKnown();
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                client.admin()
                        .createTopic(NewTopic.builder(TOPIC)
                                .assignment(List.of(List.of(1, 2)))
                                .minIsr(1)
                                .setting("cleanup.policy", "none")
                                .setting("retention.bytes", "0")
                                .build());
                for (int i = 0; i < 20; i++) {
                    producer.send(TOPIC, null, VALUE).join();
                }
                PartitionState before = cluster.state(TOPIC, 0);
                CompletionException full = assertThrows(
                        CompletionException.class,
                        () -> producer.send(TOPIC, null, VALUE).join());
                assertTrue(full.toString().contains("data.bytes.max"), full::toString);
                assertEquals(before, cluster.state(TOPIC, 0));

                assertEquals(10, client.admin().deleteRecords(TOPIC, 0, 10));
                assertEquals(20, producer.send(TOPIC, null, VALUE).join().offset());
            }
            assertFalse(Files.exists(cluster.directory(1).resolve("events-0/tidemark.settings")));
        }
    }
}
