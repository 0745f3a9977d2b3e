package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log commands accept the metadata directory of a broker with {@code local:}. */
class VerifyLocalBrokerTest {
    @Test
    @Tag("slow")
    void shouldAcceptTheMetadataDirectory(@TempDir Path data) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(data)
                .coordination("local:")
                .segmentBytes(1 << 20)
                .build();
        try (Broker broker = Broker.start(config);
                Client client = Client.connect(broker.address())) {
            client.admin().createTopic("coordination", 1, 1);
            client.producer().send("coordination", null, new byte[1]).join();
        }
        for (String command : List.of("verify", "dump", "recover")) {
            CommandRun run = CommandRun.of("log", command, data.toString());
            assertEquals(0, run.exitCode(), run::toString);
        }
        assertTrue(Files.exists(data.resolve("coordination/coordination.journal")));
    }
}
