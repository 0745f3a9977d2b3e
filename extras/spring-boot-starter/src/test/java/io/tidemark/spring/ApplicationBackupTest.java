package io.tidemark.spring;

import static io.tidemark.watchdog.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.log.TopicPartition;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.support.TestPropertySourceUtils;

@Tag("slow")
final class ApplicationBackupTest {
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
        static NewTopic orders() {
            return NewTopic.builder("orders").partitions(1).build();
        }

        @TidemarkListener(topic = "orders", group = "billing", id = "billing")
        void on(String order) {
            seen.add(order);
        }
    }

    /** Everything that the starter runs needs the client, and so waits for this bean. */
    static class Restoring {
        @Bean
        Client restoredClient(Broker broker, TidemarkProperties properties) {
            Client client = broker.client();
            String location = properties.text(PropertyNames.BACKUP_LOCATION).orElseThrow();
            Restore.builder(location).plan(client).run();
            return client;
        }
    }

    private String location() {
        return directory.resolve("backup").toString();
    }

    private ApplicationContextRunner runner(String data) {
        return new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkMachineAutoConfiguration.class,
                        TidemarkListenerAutoConfiguration.class,
                        TidemarkActuatorAutoConfiguration.class))
                .withPropertyValues(
                        "tidemark.broker-id=1",
                        "tidemark.data-directory=" + directory.resolve(data),
                        "tidemark.coordination=local:",
                        "tidemark.backup.location=" + location(),
                        "tidemark.backup.interval=100ms",
                        "tidemark.backup.work-directory=" + directory.resolve("work"));
    }

    private static Backup backup(ApplicationContext context) {
        return context.getBean(ApplicationBackup.class).backup().orElseThrow();
    }

    /** Waits for a restore point with everything that was committed before the call. */
    private BackupDescription awaitPoint() {
        Instant now = Instant.now();
        await("a restore point", () -> hasPoint(now));
        return Backup.describe(location()).get(0);
    }

    private boolean hasPoint(Instant time) {
        try {
            Instant complete = Backup.describe(location()).get(0).completeUpTo();
            return complete != null && complete.isAfter(time);
        } catch (BackupException notYet) {
            return false;
        }
    }

    private static MeterRegistry meters(ApplicationContext context) {
        MeterRegistry registry = new SimpleMeterRegistry();
        context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));
        return registry;
    }

    @Test
    void shouldApplyTheOwnPropertiesOfATestAndRegisterMeters() {
        runner("data")
                .withInitializer(context -> TestPropertySourceUtils.addInlinedPropertiesToEnvironment(
                        context, "tidemark.backup.location=" + location().replace('\\', '/')))
                .withPropertyValues("tidemark.backup.keep=30d", "tidemark.backup.exclude=metrics.*, x{1,3}")
                .run(context -> {
                    for (String topic : List.of("orders", "metrics.cpu", "xx")) {
                        context.getBean(Client.class).admin().createTopic(topic, 1, 1);
                    }

                    BackupDescription point = awaitPoint();

                    assertEquals(List.of("orders"), point.topics());
                    assertEquals(Duration.ofDays(30), point.keep());
                    assertTrue(Files.isDirectory(directory.resolve("work")));
                    MeterRegistry meters = meters(context);
                    assertEquals(1, meters.get("tidemark.backup.writer").gauge().value());
                    assertTrue(meters.get("tidemark.backup.age.seconds").gauge().value() >= 0);
                });
    }

    @Test
    void shouldStartEagerlyAndCloseBeforeTheClientAndTheBroker() {
        List<String> closed = new ArrayList<>();
        DestructionAwareBeanPostProcessor recorder = (bean, name) -> {
            if (bean instanceof ApplicationBackup || bean instanceof Client || bean instanceof Broker) {
                closed.add(name.replace(BeanNames.PREFIX, ""));
            }
        };
        List<Backup> started = new ArrayList<>();

        runner("data")
                .withInitializer(context -> {
                    context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor());
                    context.getBeanFactory().addBeanPostProcessor(recorder);
                })
                .run(context -> {
                    await("a restore point", () -> hasPoint(Instant.EPOCH));
                    started.add(backup(context));
                });

        assertEquals(List.of("tidemarkBackup", "tidemarkClient", "tidemarkBroker"), closed);
        assertFalse(started.get(0).isWriter());
    }

    @Test
    void shouldStayHealthyAndReadyUntilTheStoreReturns() throws IOException {
        Path obstacle = Files.createFile(Path.of(location()));

        runner("data").run(context -> {
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
            context.getBean(Client.class).admin().createTopic("orders", 1, 1);
            await("a rising age", () -> backup(context).age().toSeconds() >= 1);

            assertEquals(
                    "UP",
                    context.getBean(HealthIndicator.class).health().getStatus().getCode());
            assertEquals(
                    ReadinessState.ACCEPTING_TRAFFIC,
                    context.getBean(ApplicationAvailability.class).getReadinessState());
            assertTrue(
                    meters(context).get("tidemark.backup.age.seconds").gauge().value() >= 1);

            Files.delete(obstacle);
            assertEquals(List.of("orders"), awaitPoint().topics());
        });
    }

    private ApplicationContextRunner withoutClient() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TidemarkAutoConfiguration.class))
                .withPropertyValues("tidemark.backup.location=" + location());
    }

    private static void assertRejected(ApplicationContextRunner runner, String expected) {
        runner.run(context -> {
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure());
            assertInstanceOf(InvalidPropertiesException.class, cause);
            assertTrue(cause.getMessage().contains(expected), cause::getMessage);
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tidemark.backup.interval=60        | tidemark.backup.interval: must be a number with
            tidemark.backup.keep=0d            | tidemark.backup.keep: the time to keep
            tidemark.backup.exclude=*.tmp      | tidemark.backup.exclude: the pattern
            tidemark.backup.location=~/backup  | tidemark.backup.location: invalid remote location
            tidemark.backup.keep=7d            | needs one Client bean
            """)
    void shouldFailTheStartOnAnInvalidSetting(String property, String expected) {
        assertRejected(withoutClient().withPropertyValues(property), expected);
    }

    @Test
    void shouldNameTheMissingDependencyOfS3() {
        assertRejected(
                runner("data").withPropertyValues("tidemark.backup.location=s3://bucket/shop"),
                "add the dependency io.tidemark:tidemark-remote-s3");
    }

    @Test
    void shouldRunNoBackupWithAnEmptyLocation() {
        withoutClient()
                .withPropertyValues("tidemark.backup.location=")
                .run(context -> assertEquals(
                        List.of(), context.getBean(ApplicationBackup.class).metrics()));
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(TidemarkAutoConfiguration.class)
    static class Application {}

    /** Stands for the application's files. Without a client, a backup would make the start fail. */
    static class Production implements ApplicationContextInitializer<ConfigurableApplicationContext> {
        @Override
        public void initialize(ConfigurableApplicationContext context) {
            context.getEnvironment()
                    .getPropertySources()
                    .addLast(new MapPropertySource("production", Map.of("tidemark.backup.location", "production")));
        }
    }

    @SpringBootTest(classes = Application.class, properties = "spring.main.banner-mode=off")
    @ContextConfiguration(initializers = Production.class)
    static class OfTheApplication {}

    @Test
    void shouldIgnoreTheApplicationsLocationInASpringBootTest() {
        TestContext test = new TestContextManager(OfTheApplication.class).getTestContext();
        try {
            assertTrue(test.getApplicationContext()
                    .getBean(ApplicationBackup.class)
                    .backup()
                    .isEmpty());
        } finally {
            test.markApplicationContextDirty(null);
        }
    }

    private ApplicationContextRunner service(String data) {
        return runner(data)
                .withPropertyValues("tidemark.machine-name=counter")
                .withBean(Counter.class)
                .withUserConfiguration(Billing.class);
    }

    @SuppressWarnings("unchecked")
    private static Replicated<Integer, Integer> counter(ApplicationContext context) {
        return context.getBean(Replicated.class);
    }

    @Test
    void shouldContinueAfterARestoreInTheClientBean() {
        service("lost").run(context -> {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            template.send("orders", null, "pears").join();
            await("the first order", () -> context.getBean(Billing.class).seen.contains("pears"));
            context.getBean(ListenerRegistry.class).get("billing").stop();
            var admin = context.getBean(Client.class).admin();
            await(
                    "the commit",
                    () -> admin.listConsumerGroupOffsets("billing").containsKey(new TopicPartition("orders", 0)));
            template.send("orders", null, "plums").join();
            counter(context).submit(3).join();
            awaitPoint();
        });

        service("new").withUserConfiguration(Restoring.class).run(context -> {
            assertEquals(7, counter(context).submit(4).join());
            await("the second order", () -> !context.getBean(Billing.class).seen.isEmpty());
            assertEquals(List.of("plums"), context.getBean(Billing.class).seen);
        });
    }
}
