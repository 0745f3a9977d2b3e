package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TidemarkException;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;

/** Clients of other services keep retrying while a service with fixed ports starts on an empty volume. */
@Tag("slow")
final class ClientsDuringRestoreTest {
    @TempDir
    Path directory;

    private int port;

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    private record BeforeRestore(Consumer<Broker> action) implements BeanPostProcessor {
        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            if (bean instanceof Broker broker) {
                action.accept(broker);
            }
            return bean;
        }
    }

    @BeforeEach
    void choosePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            port = socket.getLocalPort();
        }
    }

    private ApplicationContextRunner service(String volume) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TidemarkAutoConfiguration.class))
                .withPropertyValues(
                        "tidemark.broker-id=1",
                        "tidemark.data-directory=" + directory.resolve(volume),
                        "tidemark.coordination=local:",
                        "tidemark.kafka.port=" + port,
                        "tidemark.backup.location=" + directory.resolve("backup"),
                        "tidemark.backup.restore-if-empty=true");
    }

    private KafkaProducer<String, String> kafkaProducer(long blockMs) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", "127.0.0.1:" + port, "max.block.ms", blockMs, "request.timeout.ms", (int)
                        blockMs),
                new StringSerializer(),
                new StringSerializer());
    }

    private void assertServesNobody(Broker broker) {
        KafkaProducer<String, String> impatient = kafkaProducer(500);
        try {
            assertThrows(TimeoutException.class, () -> impatient.partitionsFor("events"));
        } finally {
            impatient.close(Duration.ZERO);
        }
        ClientConfig config =
                ClientConfig.builder().connectTimeout(Duration.ofMillis(500)).build();
        assertThrows(
                TidemarkException.class,
                () -> Client.connect(broker.address(), config).close());
        assertTrue(broker.health().isHealthy());
        assertFalse(broker.health().isReady());
    }

    @Test
    void shouldServeOtherProcessesOnlyAfterTheRestore() {
        service("lost").run(context -> {
            Client client = context.getBean(Client.class);
            client.admin().createTopic(NewTopic.builder("events").partitions(1).build());
            try (var producer = client.producer()) {
                producer.send("events", null, new byte[1]).join();
            }
        });

        try (KafkaProducer<String, String> patient = kafkaProducer(DEADLINE.toMillis())) {
            var sent = new CompletableFuture<Long>();
            // The call blocks until the producer has metadata.
            var unusedCall = CompletableFuture.runAsync(() -> {
                var unused = patient.send(
                        new ProducerRecord<>("events", "early"), (stored, failure) -> sent.complete(stored.offset()));
            });
            var connected = new CompletableFuture<Client>();
            BeforeRestore probe = new BeforeRestore(broker -> {
                ClientConfig waiting = ClientConfig.builder()
                        .connectTimeout(TestDeadline.DEADLINE)
                        .build();
                var unused = connected.completeAsync(() -> Client.connect(broker.address(), waiting));
                assertServesNobody(broker);
            });
            service("new")
                    .withInitializer(context -> context.getBeanFactory().addBeanPostProcessor(probe))
                    .run(context -> {
                        assertNull(context.getStartupFailure());
                        assertEquals(1, sent.get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS));
                        try (Client client = connected.join()) {
                            assertEquals(List.of("events"), client.admin().listTopics());
                        }
                    });
        }
    }

    private ApplicationContextRunner withOwnBroker(Function<BrokerConfig, Broker> start, int nativePort) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("own"))
                .coordination("local:")
                .port(nativePort)
                .build();
        return service("own").withBean(Broker.class, () -> start.apply(config));
    }

    @Test
    void shouldRejectABrokerOfTheApplicationThatOthersCanAlreadyReach() {
        withOwnBroker(Broker::start, port).run(context -> {
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure());
            assertTrue(cause.getMessage().contains("Broker.startEmbeddedOnly"), cause::toString);
        });
        withOwnBroker(Broker::start, 0).run(context -> assertNull(context.getStartupFailure()));
        withOwnBroker(Broker::startEmbeddedOnly, port)
                .run(context -> assertTrue(context.getBean(Broker.class).isExposed()));
    }

    @Test
    void shouldAdmitClientsToABrokerOfTheApplicationWhereTheRestoreIsOff() {
        withOwnBroker(Broker::startEmbeddedOnly, port)
                .withPropertyValues("tidemark.backup.restore-if-empty=false")
                .run(context -> assertTrue(context.getBean(Broker.class).isExposed()));
    }
}
