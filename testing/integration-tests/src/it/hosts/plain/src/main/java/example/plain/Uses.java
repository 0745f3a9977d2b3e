package example.plain;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.junit.TidemarkCluster;
import io.tidemark.log.Log;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** Each way of using Tidemark. These tests are main code, so that they also run from a merged jar and as a module. */
public class Uses {
    private static final byte[] VALUE = "two pears".getBytes(UTF_8);

    @TempDir
    Path directory;

    /** The starter configures its beans from the properties. */
    @EnableAutoConfiguration
    static class Application {
        @Bean
        Echo echo() {
            return new Echo();
        }
    }

    /** The starter encodes it with Jackson. */
    record Order(int count) {}

    /** The module descriptor does not name the module of this interface, because the starter passes it on. */
    static class Echo implements StateMachine<Order, Order> {
        @Override
        public Order apply(long offset, long timeMs, Order order) {
            return order;
        }

        @Override
        public Snapshot snapshot() {
            return Snapshot.empty();
        }

        @Override
        public void restore(InputStream in) {}
    }

    public static void main(String[] arguments) {
        var listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(Uses.class));
        LauncherFactory.create().execute(request.build(), listener);
        listener.getSummary().printFailuresTo(new PrintWriter(System.out, true), 100);
        System.out.println("passed " + listener.getSummary().getTestsSucceededCount());
        System.exit(listener.getSummary().getTotalFailureCount() == 0 ? 0 : 1);
    }

    /** Nothing has opened the JDK's internal package, neither an option nor Tidemark. */
    @AfterAll
    static void checkJvm() {
        assertFalse(Object.class.getModule().isExported("jdk.internal.misc", Log.class.getModule()));
        System.out.println("ran on JDK " + Runtime.version().feature());
    }

    @Test
    void log() {
        try (var log = Log.open(directory)) {
            log.append(VALUE);
        }
        try (var log = Log.open(directory)) {
            assertArrayEquals(VALUE, log.read(0, 1).get(0).value());
        }
    }

    @Test
    void brokerAndClient() {
        var config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .build();
        try (var broker = Broker.start(config);
                var client = Client.connect(broker.address())) {
            produceAndConsume(client);
        }
    }

    @Test
    @ExtendWith(TidemarkCluster.class)
    void extension(TidemarkCluster cluster) {
        produceAndConsume(cluster.client());
    }

    @Test
    void starter() {
        try (var context = SpringApplication.run(
                Application.class,
                "--tidemark.broker-id=1",
                "--tidemark.port=0",
                "--tidemark.machine-name=echo",
                "--tidemark.coordination=local:",
                "--tidemark.data-directory=" + directory)) {
            produceAndConsume(context.getBean(Client.class));
            @SuppressWarnings("unchecked")
            Replicated<Order, Order> echo = context.getBean(Replicated.class);
            assertEquals(new Order(2), echo.submit(new Order(2)).join());
        }
    }

    private static void produceAndConsume(Client client) {
        client.admin().createTopic("orders", 1, 1);
        try (var producer = client.producer();
                var consumer = client.consumer()) {
            producer.send("orders", null, VALUE).join();
            consumer.assign("orders");
            consumer.seekToBeginning();
            assertArrayEquals(
                    VALUE,
                    consumer.poll(Duration.ofSeconds(60)).iterator().next().value());
        }
    }
}
