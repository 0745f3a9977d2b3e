package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Kafka settings, without the module that serves the port. */
class KafkaPortTest {
    @TempDir
    Path root;

    private BrokerConfig.Builder config() {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root.resolve("data"))
                .coordination("local:");
    }

    private static void assertInvalid(BrokerConfig.Builder config, String expected) {
        String text =
                assertThrows(IllegalArgumentException.class, config::build).getMessage();
        assertTrue(text.contains(expected), text);
    }

    @Test
    void shouldNameTheMissingModuleBeforeTouchingTheDisk() {
        BrokerConfig config = config().kafkaPort(0).build();
        String text = assertThrows(BrokerStartException.class, () -> Broker.start(config))
                .getMessage();
        assertTrue(text.contains("io.tidemark:tidemark-kafka"), text);
        assertFalse(Files.exists(config.dataDirectory()));
    }

    @Test
    void shouldRejectUnusableAddresses() {
        assertInvalid(config().port(9092).kafkaPort(9092), "must differ");
        assertInvalid(config().kafkaAdvertisedPort(9092), "need kafka.port");
        assertInvalid(config().kafkaPort(0).kafkaAdvertisedHost("0.0.0.0"), "kafka.advertised.host");
        assertInvalid(config().kafkaPort(0).kafkaAdvertisedHost("host:9092"), "kafka.advertised.host");
    }
}
