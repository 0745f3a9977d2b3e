package io.tidemark.springkafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.junit.TidemarkCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.kafka.test.context.EmbeddedKafka;

final class ClusterSettingsTest {
    @Test
    void shouldHaveEveryAttributeOfEmbeddedKafka() throws Exception {
        for (var attribute : EmbeddedKafka.class.getDeclaredMethods()) {
            Object ours = EmbeddedTidemark.class.getMethod(attribute.getName()).getDefaultValue();
            assertTrue(Objects.deepEquals(attribute.getDefaultValue(), ours), attribute.getName());
        }
    }

    @Test
    void shouldNeedNoKafkaServer() {
        assertThrows(ClassNotFoundException.class, () -> Class.forName("kafka.server.KafkaConfig"));
    }

    @Test
    void shouldApplyCommonProperties() throws Exception {
        String properties = """
                listeners=EXTERNAL://localhost:0,CONTROLLER://localhost:0
                log.dir=ignored
                broker.id=0
                auto.offset.reset=earliest
                transaction.state.log.replication.factor=1
                offsets.topic.num.partitions=1
                group.min.session.timeout.ms=100
                min.insync.replicas=2
                log.retention.hours=2
                """;
        try (var cluster = cluster(Map.of(
                        "count",
                        2,
                        "brokerProperties",
                        properties,
                        "brokerPropertiesLocation",
                        "classpath:broker.properties"));
                Admin admin =
                        Admin.create(Map.of("bootstrap.servers", cluster.start().kafkaAddresses()))) {
            var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
            var config = admin.describeConfigs(List.of(broker)).all().get().get(broker);

            assertTrue(cluster.kafkaAddresses().startsWith("localhost:"));
            assertEquals("7", config.get("num.partitions").value());
            assertEquals("2", config.get("min.insync.replicas").value());
            assertEquals("7200000", config.get("log.retention.ms").value());
        }
    }

    /** The test holds the port, because another process could take one that it had released. */
    @ParameterizedTest
    @ValueSource(strings = {"port=", "port=0\nlisteners=PLAINTEXT://127.0.0.1:"})
    void shouldBindTheGivenPortForKafkaClients(String prefix) throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String message = failureOf(Map.of("brokerProperties", prefix + taken.getLocalPort()));

            assertTrue(message.contains("kafka.port") && message.contains("" + taken.getLocalPort()), message);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listeners=SASL_PLAINTEXT://localhost:0    | key=listeners
            listeners=A://localhost:0,B://localhost:0 | must have one listener
            port=9092                                 | use the attribute ports
            group.max.size=1                          | key=group.max.size
            remote.log.storage.system.enable=true     | unsupported Kafka feature
            num.partition=1                           | num.partitions
            """)
    void shouldRejectWhatItCannotApply(String property, String expected) {
        String message = failureOf(Map.of("count", 2, "brokerProperties", property));

        assertTrue(message.contains(expected), message);
    }

    @Test
    void shouldTakeAFreePortIfAnotherContextHasTheGivenOne() {
        var first = new EmbeddedCluster(
                AnnotationUtils.synthesizeAnnotation(EmbeddedTidemark.class), new StandardEnvironment());
        try (var second =
                cluster(Map.of("ports", new int[] {first.ports().get(0)})).start()) {
            assertNotEquals(first.getBrokersAsString(), second.kafkaAddresses());
        } finally {
            first.destroy();
        }
    }

    private static String failureOf(Map<String, Object> attributes) {
        return assertThrows(
                        RuntimeException.class,
                        () -> cluster(attributes).start().close())
                .getMessage();
    }

    private static TidemarkCluster cluster(Map<String, Object> attributes) {
        return ClusterSettings.toCluster(
                MergedAnnotation.of(EmbeddedTidemark.class, attributes).synthesize(), new StandardEnvironment());
    }
}
