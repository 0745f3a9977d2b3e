package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.migration.MetadataRebuild;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.spring.TidemarkMachineAutoConfigurationTest.Sell;
import io.tidemark.spring.TidemarkMachineAutoConfigurationTest.Service;
import io.tidemark.spring.TidemarkMachineAutoConfigurationTest.Shop;
import io.tidemark.statemachine.Replicated;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** An application starts with broker 1, while a repair of the coordination store waits for broker 2. */
@Tag("slow")
final class StartDuringRepairTest {
    private static final String ADVICE = "--lost-broker 2";

    @TempDir
    Path directory;

    private final LocalStore store = LocalStore.create();
    private Broker waiting;

    static class Application {
        final Set<String> seen = ConcurrentHashMap.newKeySet();
        private final TidemarkTemplate template;

        Application(TidemarkTemplate template) {
            this.template = template;
        }

        @Bean
        static NewTopic receipts() {
            return NewTopic.builder("receipts").partitions(1).build();
        }

        @Bean
        static Consumer<Replicated.Builder> twoReplicas() {
            return builder -> builder.replicas(2);
        }

        @TidemarkListener(topic = "orders", group = "relay", transactional = true, attempts = "1", deadLetters = "dead")
        void onOrder(String order) {
            if (order.equals("bad")) {
                throw new IllegalArgumentException(order);
            }
            var unused = template.send("receipts", null, order);
        }

        @TidemarkListener(topic = "receipts", group = "mail")
        void onReceipt(String receipt) {
            seen.add(receipt);
        }
    }

    @BeforeEach
    void beginRepair() {
        String clusterId;
        try (Broker first = start(1);
                Broker second = start(2)) {
            var admin = first.client().admin();
            await("both brokers", () -> admin.describeCluster().brokers().size() == 2);
            second.client().admin().createTopic("orders", 1, 2, 1);
            clusterId = admin.describeCluster().clusterId();
        }
        MetadataRebuild.startRepair(MetadataStore.of(connect(), "store"), clusterId, MigrationOptions.defaults());
        waiting = start(1);
        await("the advice", () -> waiting.health().reason().contains(ADVICE));
    }

    @AfterEach
    void stop() {
        waiting.close();
        store.close();
    }

    @Test
    void shouldStartAndWorkOnceTheRepairEnds() throws IOException {
        assertNoAnswerFromEmptyMetadata();
        try (InputStream page = URI.create("http://" + waiting.httpAddress().orElseThrow() + "/api/cluster")
                .toURL()
                .openStream()) {
            String json = new String(page.readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(json.matches("(?s).*\"problems\":\\[\"[^\"]*" + ADVICE + ".*"), json);
        }

        application().run(this::endRepair);
    }

    @Test
    @Tag("long")
    void shouldStartWithItsOwnBrokerAsBootstrapServer() {
        application()
                .withPropertyValues("tidemark.client.bootstrap-servers=" + waiting.address())
                .run(this::endRepair);
    }

    @Test
    @Tag("long")
    void shouldStopDuringTheRepair() {
        application()
                .run(context ->
                        assertEquals(Status.OUT_OF_SERVICE, health(context).getStatus()));

        assertFalse(waiting.state().cause().isPresent(), waiting.state().reason());
    }

    private void endRepair(ApplicationContext context) {
        Health health = health(context);
        assertEquals(Status.OUT_OF_SERVICE, health.getStatus());
        assertTrue(String.valueOf(health.getDetails().get("reason")).contains(ADVICE), health.toString());
        TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
        var early = CompletableFuture.supplyAsync(
                () -> template.send("orders", null, "early").join());

        try (Broker second = start(2)) {
            early.join();
            template.send("orders", null, "bad").join();
            template.send("orders", null, "good").join();

            await("the receipts", () -> context.getBean(Application.class).seen.equals(Set.of("early", "good")));
            var admin = second.client().admin();
            await("the dead letter", () -> admin.listTopics().contains("dead"));
            assertEquals(
                    List.of(new Sell("pear", 5)),
                    context.getBean(Service.class)
                            .node()
                            .submit(new Sell("pear", 2))
                            .join());
            await("health", () -> health(context).getStatus().equals(Status.UP));
            context.getBean(ListenerContainer.class).stop();
            context.getBean(Service.class).node().close();
        }
    }

    private void assertNoAnswerFromEmptyMetadata() throws IOException {
        try (Client client = waiting.client(
                ClientConfig.builder().requestTimeout(Duration.ofMillis(200)).build())) {
            assertTrue(assertThrows(TidemarkException.class, client.admin()::listTopics)
                    .retriable());
        }
        URI kafka = URI.create("tcp://" + waiting.kafkaAddress().orElseThrow());
        try (Socket socket = new Socket(kafka.getHost(), kafka.getPort())) {
            // Version 0 of Metadata, for all topics.
            socket.getOutputStream().write(new byte[] {0, 0, 0, 14, 0, 3, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0});
            assertEquals(-1, socket.getInputStream().read());
        }
    }

    /** A start that waited for a request would not end within the test's time. */
    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkListenerAutoConfiguration.class,
                        TidemarkMachineAutoConfiguration.class,
                        TidemarkActuatorAutoConfiguration.class))
                .withBean(Broker.class, () -> waiting)
                .withUserConfiguration(Application.class, Shop.class, Service.class)
                .withPropertyValues("tidemark.machine-name=shop", "tidemark.client.request-timeout-ms=3600000");
    }

    private static Health health(ApplicationContext context) {
        return context.getBean(HealthIndicator.class).health();
    }

    private Coordination connect() {
        return store.connect(CoordinationConfig.defaults());
    }

    private Broker start(int id) {
        return Broker.start(
                BrokerConfig.builder()
                        .brokerId(id)
                        .dataDirectory(directory.resolve("b" + id))
                        .coordination("zk://127.0.0.1:1/unused")
                        .kafkaPort(0)
                        .httpListen("127.0.0.1:0")
                        .build(),
                connect());
    }
}
