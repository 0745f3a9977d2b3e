package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.support.TestPropertySourceUtils;

@Tag("slow")
final class ApplicationBackupTest {
    @TempDir
    Path directory;

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    private String location() {
        return directory.resolve("backup").toString();
    }

    private ApplicationContextRunner runner(String data) {
        return new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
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

                    BackupDescription point = context.getBean(Backup.class).flush(DEADLINE);

                    assertEquals(List.of("orders"), point.topics());
                    assertEquals(Duration.ofDays(30), point.keep());
                    assertTrue(Files.isDirectory(directory.resolve("work")));
                    MeterRegistry meters = meters(context);
                    assertEquals(1, meters.get("tidemark.backup.writer").gauge().value());
                    assertTrue(meters.get("tidemark.backup.age.seconds").gauge().value() >= 0);
                });
    }

    /** Spring creates it before the backup, and so would destroy it later. */
    record Farewell(Client client) implements AutoCloseable {
        @Override
        public void close() {
            client.admin().createTopic("farewell", 1, 1);
        }
    }

    private void assertClosesAfterTheOtherBeans(ApplicationContextRunner runner) {
        List<Backup> started = new ArrayList<>();

        runner.withPropertyValues("tidemark.backup.interval=1h")
                .withBean(Farewell.class)
                .run(context -> started.add(context.getBean(Backup.class)));

        assertEquals(List.of("farewell"), Backup.describe(location()).get(0).topics());
        assertFalse(started.get(0).isWriter());
    }

    @Test
    void shouldMakeTheLastPointAfterTheOtherBeansHaveStopped() {
        assertClosesAfterTheOtherBeans(runner("data"));
    }

    @Test
    void shouldBackUpThroughTheClientWithoutABroker() {
        runner("data")
                .withPropertyValues("tidemark.backup.location=")
                .run(cluster -> assertClosesAfterTheOtherBeans(withoutClient()
                        .withPropertyValues("tidemark.client.bootstrap-servers="
                                + cluster.getBean(Broker.class).address())));
    }

    @Test
    void shouldStartDespiteLazyInitialization() {
        runner("data")
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> assertNull(context.getStartupFailure()));

        assertEquals(1, Backup.describe(location()).size());
    }

    static class OwnBackup {
        @Bean
        Backup backup(Client client, Environment environment) {
            return Backup.builder(environment.getRequiredProperty("own")).start(client);
        }
    }

    @Test
    void shouldLetABeanOfTheApplicationReplaceTheBackupAndGetItsMeters() throws IOException {
        runner("data")
                .withUserConfiguration(OwnBackup.class)
                .withPropertyValues("own=" + Files.createDirectory(directory.resolve("own")))
                .run(context -> {
                    context.getBean(Backup.class).flush(DEADLINE);

                    assertEquals(
                            1,
                            meters(context)
                                    .get("tidemark.backup.writer")
                                    .gauge()
                                    .value());
                });

        assertFalse(Files.exists(Path.of(location(), "clusters")));
    }

    @Test
    void shouldStayHealthyAndReadyUntilTheStoreReturns() throws IOException {
        Files.delete(Path.of(location()));

        runner("data").run(context -> {
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
            context.getBean(Client.class).admin().createTopic("orders", 1, 1);
            await("a rising age", () -> context.getBean(Backup.class).age().toSeconds() >= 1);

            assertEquals(
                    "UP",
                    context.getBean(HealthIndicator.class).health().getStatus().getCode());
            assertEquals(
                    ReadinessState.ACCEPTING_TRAFFIC,
                    context.getBean(ApplicationAvailability.class).getReadinessState());
            assertTrue(
                    meters(context).get("tidemark.backup.age.seconds").gauge().value() >= 1);

            Files.createDirectory(Path.of(location()));
            assertEquals(
                    List.of("orders"),
                    context.getBean(Backup.class).flush(DEADLINE).topics());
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
            tidemark.backup.keep=7d            | needs a broker or one Client bean
            tidemark.backup.restore-if-empty=1 | must be true or false
            """)
    void shouldFailTheStartOnAnInvalidSetting(String property, String expected) {
        assertRejected(withoutClient().withPropertyValues(property), expected);
    }

    @Test
    void shouldRunNoBackupWithAnEmptyLocation() {
        withoutClient()
                .withConfiguration(AutoConfigurations.of(TidemarkActuatorAutoConfiguration.class))
                .withPropertyValues("tidemark.backup.location=", "tidemark.backup.restore-if-empty=true")
                .run(context -> {
                    assertNull(context.getBeanProvider(Backup.class).getIfAvailable());
                    assertEquals(List.of(), meters(context).getMeters());
                });
    }

    @Test
    void shouldRejectARestoreWithoutALocationOrALocalBroker() {
        String restore = "tidemark.backup.restore-if-empty=true";
        assertRejected(
                new ApplicationContextRunner()
                        .withConfiguration(AutoConfigurations.of(TidemarkAutoConfiguration.class))
                        .withPropertyValues(restore),
                "set tidemark.backup.location");
        runner("data")
                .withPropertyValues("tidemark.backup.location=")
                .run(cluster -> assertRejected(
                        withoutClient()
                                .withPropertyValues(
                                        restore,
                                        "tidemark.client.bootstrap-servers="
                                                + cluster.getBean(Broker.class).address()),
                        "needs one embedded broker with tidemark.coordination=local:"));
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(TidemarkAutoConfiguration.class)
    static class Application {}

    /** Stands for the application's files. Without a client, a backup or a restore would make the start fail. */
    static class Production implements ApplicationContextInitializer<ConfigurableApplicationContext> {
        @Override
        public void initialize(ConfigurableApplicationContext context) {
            context.getEnvironment()
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "production",
                            Map.of(
                                    "tidemark.backup.location",
                                    "production",
                                    "tidemark.backup.restore-if-empty",
                                    true)));
        }
    }

    @SpringBootTest(
            classes = Application.class,
            webEnvironment = SpringBootTest.WebEnvironment.NONE,
            properties = "spring.main.banner-mode=off")
    @ContextConfiguration(initializers = Production.class)
    static class OfTheApplication {}

    @Test
    void shouldIgnoreTheApplicationsLocationInASpringBootTest() {
        TestContext test = new TestContextManager(OfTheApplication.class).getTestContext();
        try {
            assertNull(
                    test.getApplicationContext().getBeanProvider(Backup.class).getIfAvailable());
        } finally {
            test.markApplicationContextDirty(null);
        }
    }
}
