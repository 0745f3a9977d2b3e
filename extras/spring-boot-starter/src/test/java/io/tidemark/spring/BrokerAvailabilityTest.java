package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.boot.availability.ReadinessState.ACCEPTING_TRAFFIC;
import static org.springframework.boot.availability.ReadinessState.REFUSING_TRAFFIC;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerState;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** The application's readiness while its broker is cut off from the coordination store. */
@Tag("slow")
final class BrokerAvailabilityTest {
    private final LocalStore store = LocalStore.create();
    private final Coordination coordination = store.connect(CoordinationConfig.defaults());
    private Broker broker;

    @BeforeEach
    void start(@TempDir Path directory) {
        broker = Broker.start(
                BrokerConfig.builder()
                        .brokerId(1)
                        .dataDirectory(directory)
                        .coordination("local:")
                        .sessionTtl(Duration.ofSeconds(1))
                        .build(),
                coordination);
    }

    @AfterEach
    void stop() {
        broker.abort();
        store.close();
    }

    @ParameterizedTest
    @CsvSource({
        "unrelated=true, ACCEPTING_TRAFFIC",
        "management.health.tidemark.enabled=true, ACCEPTING_TRAFFIC",
        "management.health.tidemark.readiness.enabled=true, REFUSING_TRAFFIC"
    })
    void shouldRefuseTrafficInAnOutageOnlyOnRequest(String property, ReadinessState inOutage) {
        await("the first catch-up", () -> broker.health().isReady());
        runner().withPropertyValues(property).run(context -> {
            // A pause may have fenced the broker just when the context started.
            await("the end of the watch", () -> !isWatching());
            beginOutage();
            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);
            assertEquals(inOutage, state(context));
            AvailabilityChangeEvent.publish(context, REFUSING_TRAFFIC);
            assertEquals(REFUSING_TRAFFIC, state(context));

            endOutage();
            assertEquals(REFUSING_TRAFFIC, state(context));
            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);
            await("readiness", () -> state(context) == ACCEPTING_TRAFFIC);
        });
    }

    @Test
    void shouldNoticeTheFirstCatchUpWithoutAProbe() {
        beginOutage();
        runner().run(context -> {
            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);
            assertEquals(REFUSING_TRAFFIC, state(context));
            assertTrue(isWatching());

            endOutage();
            await("the end of the watch", () -> !isWatching());
            beginOutage();
            assertEquals(ACCEPTING_TRAFFIC, state(context));
        });
    }

    @Test
    void shouldStopWatchingWhenTheContextCloses() {
        broker.abort();
        runner().run(context -> assertTrue(isWatching()));

        await("the end of the watch", () -> !isWatching());
    }

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        ApplicationAvailabilityAutoConfiguration.class, TidemarkActuatorAutoConfiguration.class))
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withBean(Broker.class, () -> broker, bean -> bean.setDestroyMethodName(""));
    }

    private void beginOutage() {
        store.faults().disconnect(coordination);
        await("the fence", () -> broker.state().status() == BrokerState.Status.FENCED);
        assertFalse(broker.health().isReady());
    }

    private void endOutage() {
        store.faults().heal(coordination);
        await("the recovery", () -> broker.health().isReady());
    }

    private static ReadinessState state(ApplicationContext context) {
        return context.getBean(ApplicationAvailability.class).getReadinessState();
    }

    private static boolean isWatching() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals("tidemark-await-ready"));
    }
}
