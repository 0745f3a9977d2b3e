package io.tidemark.examples;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Admin;
import io.tidemark.client.NewTopic;
import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An instance of the map starts after an operator has salvaged the last copy of its topic. */
@Tag("slow")
final class SalvagedMapTest {
    @Test
    void shouldReadTheIntactEntries(@TempDir Path directory) throws IOException {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .port(0)
                .lanes(1)
                .build();
        try (Broker broker = Broker.start(config)) {
            broker.client()
                    .admin()
                    .createTopic(NewTopic.builder(ReplicatedMap.TOPIC)
                            .partitions(1)
                            .replicationFactor(1)
                            .setting("cleanup.policy", "compact")
                            .build());
            try (var map = new ReplicatedMap(broker.client())) {
                map.put("apple", "1");
                map.put("pear", "2");
                map.put("plum", "3");
            }
        }
        Path log = directory.resolve(ReplicatedMap.TOPIC + "-0");
        Path segment = log.resolve("00000000000000000000.log");
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("pear", "peas"), ISO_8859_1);
        assertEquals(1, Log.salvage(log).lostOffsets());

        try (Broker broker = Broker.start(config)) {
            Admin admin = broker.client().admin();
            await(
                    "the partition to go offline",
                    () -> !admin.describeTopic(ReplicatedMap.TOPIC)
                            .partitions()
                            .get(0)
                            .offlineReason()
                            .isEmpty());
            admin.electUnclean(ReplicatedMap.TOPIC);
            try (var map = new ReplicatedMap(broker.client())) {
                assertEquals(Map.of("apple", "1", "plum", "3"), map.read());
            }
        }
    }
}
