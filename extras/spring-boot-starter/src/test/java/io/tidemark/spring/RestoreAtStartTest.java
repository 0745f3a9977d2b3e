package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.backup.Backup;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/** A service with {@code tidemark.backup.restore-if-empty}. Only a start and a close make a point. */
@Tag("slow")
final class RestoreAtStartTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark");
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            warnings.add(event.getFormattedMessage());
        }
    };

    @TempDir
    Path directory;

    static class Counter implements StateMachine<Integer, Integer> {
        private int sum;

        @Override
        public Integer apply(long offset, long timeMs, Integer amount) {
            sum += amount;
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            int copy = sum;
            return out -> out.write(copy);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = in.read();
        }
    }

    static class Billing {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Bean
        static NewTopic orders(Environment environment) {
            return NewTopic.builder("orders")
                    .partitions(environment.getProperty("partitions", int.class, 1))
                    .build();
        }

        @TidemarkListener(topic = "orders", group = "billing", id = "billing")
        void on(String order) {
            seen.add(order);
        }
    }

    /** Spring creates a post-processor before the ordinary beans. */
    record EarlyUser(List<String> topics) implements BeanPostProcessor {}

    static class Early {
        @Bean
        static EarlyUser earlyUser(Broker broker) {
            return new EarlyUser(broker.client().admin().listTopics());
        }
    }

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    @BeforeEach
    void recordWarnings() {
        appender.start();
        logger.setLevel(Level.WARN);
        logger.setAdditive(false);
        logger.addAppender(appender);
    }

    @AfterEach
    void stopRecording() {
        logger.detachAppender(appender);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    private Path location() {
        return directory.resolve("backup");
    }

    private ApplicationContextRunner service(String volume) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkMachineAutoConfiguration.class,
                        TidemarkListenerAutoConfiguration.class))
                .withUserConfiguration(Billing.class)
                .withPropertyValues(
                        "tidemark.broker-id=1",
                        "tidemark.data-directory=" + directory.resolve(volume),
                        "tidemark.coordination=local:",
                        "tidemark.group-initial-rebalance-delay-ms=0",
                        "tidemark.backup.location=" + location(),
                        "tidemark.backup.restore-if-empty=true",
                        "tidemark.backup.interval=1h");
    }

    private static void send(ApplicationContext context, String order) {
        context.getBean(TidemarkTemplate.class).send("orders", "key", order).join();
    }

    /** Sends an order, and returns all that the listener has got up to it. */
    private static List<String> bill(ApplicationContext context, String order) {
        send(context, order);
        await(order, () -> context.getBean(Billing.class).seen.contains(order));
        return context.getBean(Billing.class).seen;
    }

    @SuppressWarnings("unchecked")
    private static int add(ApplicationContext context, int amount) {
        Replicated<Integer, Integer> counter = context.getBean(Replicated.class);
        return counter.submit(amount).join();
    }

    private void assertWarnedOnce(String what, String detail) {
        List<String> found =
                warnings.stream().filter(line -> line.contains(what)).toList();
        assertEquals(1, found.size(), warnings::toString);
        assertTrue(found.get(0).contains(detail), warnings::toString);
    }

    private void assertStartFails(String volume, String cause) {
        assertStartFails(volume, cause, "tidemark backup restore");
    }

    private void assertStartFails(String volume, String cause, String remedy) {
        service(volume).run(context -> {
            assertNotNull(context.getStartupFailure());
            FailureAnalysis analysis = new StartFailureAnalyzer().analyze(context.getStartupFailure());
            assertNotNull(analysis, context.getStartupFailure()::toString);
            assertTrue(analysis.getDescription().contains(cause), analysis::getDescription);
            assertTrue(analysis.getDescription().contains(remedy), analysis::getDescription);
        });
    }

    @Test
    void shouldRestoreBeforeAnyBeanGetsTheBroker() {
        String machine = "tidemark.machine-name=counter";
        service("lost").withPropertyValues(machine).withBean(Counter.class).run(context -> {
            assertWarnedOnce("starts empty", "location=" + location());
            bill(context, "pears");
            context.getBean(ListenerRegistry.class).get("billing").stop();
            send(context, "plums");
            add(context, 3);
        });
        Instant point = Backup.describe(location().toString()).get(0).lastPoint();

        service("new")
                .withPropertyValues(machine)
                .withBean(Counter.class)
                .withUserConfiguration(Early.class)
                .run(context -> {
                    assertTrue(context.getBean(EarlyUser.class).topics().contains("orders"));
                    assertEquals(List.of("plums", "figs"), bill(context, "figs"));
                    assertEquals(7, add(context, 4));
                    await(
                            "the new cluster's point",
                            () -> Backup.describe(location().toString()).size() == 2);
                });

        assertWarnedOnce("was restored", "point=" + point);
    }

    @Test
    void shouldKeepARestoredTopicThatDiffersFromItsBean() {
        service("lost").run(context -> bill(context, "pears"));

        service("new")
                .withPropertyValues("partitions=2")
                .run(context -> assertEquals(List.of("figs"), bill(context, "figs")));

        assertWarnedOnce("differs from its existing topic", "partitions=1 (bean: 2)");
    }

    @Test
    void shouldNeedTheStoreOnlyWithAnEmptyVolume() throws IOException {
        service("kept").run(context -> bill(context, "pears"));
        Path away = Files.move(location(), directory.resolve("away"));
        Files.createFile(location());

        assertStartFails("new", "location=" + location());
        service("kept").run(context -> {
            assertEquals(List.of("plums"), bill(context, "plums"));
            context.getBean(ListenerRegistry.class).get("billing").stop();
            send(context, "figs");
            Files.delete(location());
            Files.move(away, location());
        });

        service("new").run(context -> assertEquals(List.of("figs", "limes"), bill(context, "limes")));
    }

    @Test
    void shouldNotStartEmptyBesideADamagedBackup() throws IOException {
        service("lost").run(context -> bill(context, "pears"));
        FileSystemUtils.deleteRecursively(
                Path.of(Backup.describe(location().toString()).get(0).location(), "objects"));

        assertStartFails("new", "missing");
        assertStartFails("new", "missing");
    }

    @Test
    void shouldNotStartOnAnOldVolume() {
        service("old").run(context -> bill(context, "pears"));
        service("new").run(context -> bill(context, "plums"));

        assertStartFails("old", "lacks records that its backup has", "tidemark backup choose");

        service("third").run(context -> assertEquals(List.of("figs"), bill(context, "figs")));
    }

    @Test
    void shouldReportAnOldVolumeInItsHealthWhenTheLocationReturns() throws IOException {
        service("old").run(context -> bill(context, "pears"));
        service("new").run(context -> bill(context, "plums"));
        Path away = Files.move(location(), directory.resolve("away"));

        service("old")
                .withConfiguration(AutoConfigurations.of(TidemarkActuatorAutoConfiguration.class))
                .withPropertyValues("tidemark.backup.interval=100ms")
                .run(context -> {
                    HealthIndicator indicator = context.getBean(HealthIndicator.class);
                    assertEquals(List.of("figs"), bill(context, "figs"));
                    assertEquals(Status.UP, indicator.health().getStatus());

                    Files.move(away, location());
                    await("the report", () -> indicator.health().getDetails().containsKey("backup"));
                    assertEquals(Status.OUT_OF_SERVICE, indicator.health().getStatus());

                    Backup.choose(
                            location().toString(),
                            context.getBean(Client.class)
                                    .admin()
                                    .describeCluster()
                                    .clusterId());
                    await("the recovery", () -> indicator.health().getStatus().equals(Status.UP));
                });
    }

    @Test
    void shouldResumeTheBackupAtOnceAfterAKill() throws InterruptedException {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("kept"))
                .coordination("local:")
                .build();
        Backup killed;
        try (Broker broker = Broker.start(config)) {
            Client client = broker.client();
            killed = Backup.builder(location().toString())
                    .interval(Duration.ofHours(1))
                    .start(client);
            killed.flush(DEADLINE);
        }

        try (killed) {
            service("kept").run(context -> {
                assertNull(context.getStartupFailure());
                await("the takeover", context.getBean(Backup.class)::isWriter);
            });
        }
    }
}
