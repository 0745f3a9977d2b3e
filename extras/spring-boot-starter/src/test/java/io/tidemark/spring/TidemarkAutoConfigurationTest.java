package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerHealth;
import io.tidemark.broker.BrokerState;
import io.tidemark.broker.ThreadingMode;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.MapPropertySource;

final class TidemarkAutoConfigurationTest {
    private static final String KAFKA = "spring.kafka.bootstrap-servers";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    ApplicationAvailabilityAutoConfiguration.class,
                    TidemarkAutoConfiguration.class,
                    TidemarkActuatorAutoConfiguration.class));

    @TempDir
    Path directory;

    private ApplicationContextRunner withBroker() {
        return runner.withPropertyValues(
                "tidemark.broker-id=7", "tidemark.data-directory=" + directory, "tidemark.coordination=local:");
    }

    private BrokerConfig.Builder config() {
        return BrokerConfig.builder().brokerId(3).dataDirectory(directory).coordination("local:");
    }

    @Test
    void shouldCreateNothingWithoutPropertiesOrWhenDisabled() {
        for (var empty : List.of(
                runner,
                withBroker().withPropertyValues("tidemark.enabled=false"),
                withBroker().withPropertyValues("tidemark.broker-enabled=false"))) {
            empty.run(context -> {
                assertEquals(Map.of(), context.getBeansOfType(Broker.class));
                assertEquals(Map.of(), context.getBeansOfType(Client.class));
                assertEquals(Map.of(), context.getBeansOfType(HealthIndicator.class));
            });
        }
        assertEquals(0, directory.toFile().list().length);
    }

    @Test
    @Tag("slow")
    void shouldExplainAFailedStart() {
        runner.withPropertyValues("tidemark.coordination=local:")
                .run(context -> assertFailure(context, "dataDirectory is set by data.directory"));
        runner.withPropertyValues("tidemark.data-dir=data").run(context -> assertFailure(context, "unknown key"));
        runner.withPropertyValues("tidemark.client.request-timeout-ms=5")
                .run(context -> assertFailure(context, "needs tidemark.client.bootstrap-servers"));
        runner.withBean(
                        BrokerConfig.class,
                        () -> config().threading(ThreadingMode.INVOKER).build())
                .run(context ->
                        assertTrue(context.getStartupFailure().getMessage().contains("does not call Broker.invoke")));
    }

    @Test
    void shouldNotBlameOnlyThePropertiesIfJacksonIsMissing() {
        var codecs = new Codecs(
                new DefaultListableBeanFactory(), new FilteredClassLoader("com.fasterxml.jackson", "tools.jackson"));

        var analysis = new StartFailureAnalyzer()
                .analyze(assertThrows(InvalidPropertiesException.class, () -> codecs.topicFor("a", List.of())));

        assertTrue(analysis.getDescription().contains("add Jackson"), analysis::getDescription);
        assertTrue(analysis.getAction().contains("dependency"), analysis::getAction);
    }

    /** As in an ahead-of-time build, the conditions see other properties than the beans do. */
    @Test
    void shouldFailIfABrokerIsConfiguredAfterTheBeansWereChosen() {
        runner.withInitializer(context -> context.addBeanFactoryPostProcessor(beans -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new MapPropertySource("late", Map.of("tidemark.broker-id", "1")))))
                .run(context -> assertFailure(context, "set tidemark.broker-enabled"));
    }

    @Test
    void shouldServeHealthMetersAndKafkaAndKeepRecordsAcrossARestart() {
        withBroker().withPropertyValues("tidemark.kafka-port=0").run(context -> {
            Client client = context.getBean(Client.class);
            client.admin().createTopic("orders", 1, 1);
            client.producer().send("orders", null, "pears".getBytes(UTF_8)).join();
            MeterRegistry registry = new SimpleMeterRegistry();
            context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));

            assertEquals(
                    1,
                    registry.get("tidemark.broker.running")
                            .tag("broker", "7")
                            .gauge()
                            .value());
            assertTrue(registry.getMeters().stream()
                    .anyMatch(meter -> "default".equals(meter.getId().getTag("client"))));
            assertEquals(
                    context.getBean(Broker.class).kafkaAddress().orElseThrow(),
                    Binder.get(context.getEnvironment())
                            .bind(KAFKA, String[].class)
                            .get()[0]);
            // A test framework stops and restarts the contexts in its cache.
            context.stop();
            context.start();
            assertEquals("UP", health(context));
            withBroker().run(second -> assertFailure(second, directory.toString()));
        });
        withBroker().run(context -> {
            var consumer = context.getBean(Client.class).consumer();
            consumer.assign("orders");
            consumer.seekToBeginning();

            assertEquals(1, consumer.poll(DEADLINE).size());
            assertNull(context.getEnvironment().getProperty(KAFKA));
            context.getBean(Broker.class).close();
            assertEquals("DOWN", health(context));
        });
    }

    @Test
    @Tag("slow")
    void shouldOutliveABeanThatDoesNotInjectItAndKeepTheUsersKafkaAddress() {
        List<Broker> brokers = new ArrayList<>();
        List<String> events = new ArrayList<>();
        class Unrelated implements InitializingBean, DisposableBean {
            @Override
            public void afterPropertiesSet() {
                events.add("created with data=" + (directory.toFile().list().length > 0));
            }

            @Override
            public void destroy() {
                events.add("destroyed while " + brokers.get(0).state().status());
            }
        }

        withBroker()
                .withPropertyValues("tidemark.kafka-port=0", "spring.kafka.bootstrapServers[0]=127.0.0.1:1")
                .withBean(Unrelated.class, Unrelated::new)
                .run(context -> {
                    brokers.add(context.getBean(Broker.class));
                    assertEquals(
                            "127.0.0.1:1",
                            Binder.get(context.getEnvironment())
                                    .bind(KAFKA, String[].class)
                                    .get()[0]);
                });

        assertEquals(List.of("created with data=true", "destroyed while RUNNING"), events);
        assertEquals(BrokerState.Status.CLOSED, brokers.get(0).state().status());
    }

    @Test
    void shouldStartAConfigBeansBrokerDespiteLazyInitializationAndMissingLibraries() {
        runner.withClassLoader(new FilteredClassLoader(
                        "io.micrometer",
                        "org.springframework.boot.actuate",
                        "org.springframework.boot.health",
                        "org.springframework.beans.factory.BeanFactoryInitializer"))
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withBean(BrokerConfig.class, () -> config().build())
                .run(context -> {
                    assertTrue(context.getBeanFactory().containsSingleton("tidemarkBroker"));
                    assertEquals(3, context.getBean(Broker.class).brokerId());
                    assertFalse(context.containsBean("tidemarkHealthIndicator"));
                    assertFalse(context.containsBean("tidemarkBrokerMetrics"));
                });
    }

    @Test
    @Tag("slow")
    void shouldUseTheApplicationsBeansAndWatchARemoteCluster() {
        try (Broker broker = Broker.start(config().build());
                Client own = broker.client()) {
            withBroker()
                    .withPropertyValues("management.health.defaults.enabled=false")
                    .withBean(Broker.class, () -> broker, bean -> bean.setDestroyMethodName(""))
                    .withBean(Client.class, () -> own, bean -> bean.setDestroyMethodName(""))
                    .run(context -> {
                        assertSame(broker, context.getBean(Broker.class));
                        assertSame(own, context.getBean(Client.class));
                        assertFalse(context.containsBean("tidemarkHealthIndicator"));
                    });
            runner.withPropertyValues("tidemark.client.bootstrap-servers=" + broker.address())
                    .run(context -> {
                        assertEquals(Map.of(), context.getBeansOfType(Broker.class));
                        // Each check waits briefly for the same request, and the first has to connect.
                        long deadlineNs = System.nanoTime() + DEADLINE.toNanos();
                        while (!health(context).equals("UP")) {
                            assertTrue(System.nanoTime() - deadlineNs < 0, "timed out waiting for UP");
                        }
                        broker.abort();
                        assertEquals("DOWN", health(context));
                        AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                        assertTrue(isAccepting(context));
                        assertFalse(context.containsBean("tidemarkAvailability"));
                    });
        }
    }

    @Test
    @Tag("slow")
    void shouldRefuseTrafficUntilTheBrokerHasCaughtUp() {
        try (LocalStore store = LocalStore.create();
                Coordination ofLeader = store.connect(CoordinationConfig.defaults());
                Broker leader = start(1, ofLeader);
                Client client = leader.client()) {
            try (Broker follower = start(2, store.connect(CoordinationConfig.defaults()))) {
                client.admin()
                        .createTopic(NewTopic.builder("t")
                                .assignment(List.of(List.of(leader.brokerId(), follower.brokerId())))
                                .minIsr(1)
                                .build());
            }
            var producer = client.producer();
            for (int i = 0; i < 20; i++) {
                producer.send("t", null, new byte[500_000]).join();
            }
            // The leader adds a follower to the ISR only after it has seen its registration.
            store.faults().holdDeliveries(ofLeader);

            runner.withBean(Broker.class, () -> start(2, store.connect(CoordinationConfig.defaults())))
                    .run(context -> {
                        AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
                        AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                        assertFalse(isAccepting(context));
                        assertEquals("UP", health(context));
                        assertEquals(
                                LivenessState.CORRECT,
                                context.getBean(ApplicationAvailability.class).getLivenessState());

                        store.faults().releaseDeliveries(ofLeader);
                        TestDeadline.await("readiness", () -> isAccepting(context));
                        AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
                        assertFalse(isAccepting(context));
                    });
        }
    }

    private Broker start(int id, Coordination coordination) {
        return Broker.start(
                config().brokerId(id)
                        .dataDirectory(directory.resolve("broker-" + id))
                        .build(),
                coordination);
    }

    @Test
    @Tag("slow")
    void shouldLeaveReadinessAloneOnRequest() {
        var base = withBroker();
        Map.of(
                        base.withPropertyValues("management.health.tidemark.readiness.enabled=true"),
                        false,
                        base.withPropertyValues("management.health.tidemark.readiness.enabled=false"),
                        true,
                        base.withPropertyValues("management.health.tidemark.enabled=false"),
                        true,
                        base.withBean(ApplicationAvailabilityBean.class),
                        true)
                .forEach((each, isExpected) -> each.run(context -> {
                    context.getBean(Broker.class).abort();
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    assertEquals(isExpected, isAccepting(context));
                    assertEquals(
                            isExpected,
                            context.getBeansOfType(BrokerAvailability.class).isEmpty());
                }));
    }

    private static boolean isAccepting(ApplicationContext context) {
        return context.getBean(ApplicationAvailability.class).getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC;
    }

    @Test
    void shouldTakeABrokerWithoutWatchesOutOfService() {
        var running = new BrokerState(BrokerState.Status.RUNNING, "registered", Optional.empty());

        HealthCheck.Result health = HealthCheck.ofBroker(1, running, new BrokerHealth(false, false, "why"), List.of());
        assertEquals("OUT_OF_SERVICE", health.status());
        assertEquals("why", health.details().get("reason"));
    }

    @Test
    void shouldReportAFullDiskWithoutFailingAReadinessGroup() {
        var running = new BrokerState(BrokerState.Status.RUNNING, "registered", Optional.empty());

        HealthCheck.Result health = HealthCheck.ofBroker(1, running, new BrokerHealth(false, true, "full"), List.of());
        assertEquals("DISK_FULL", health.status());
        assertEquals("full", health.details().get("reason"));
    }

    @Test
    void shouldKeepABrokerThatServesInServiceAndNameTheTopicsThatRejectWrites() {
        var fenced = new BrokerState(BrokerState.Status.FENCED, "the session expired", Optional.empty());

        HealthCheck.Result health =
                HealthCheck.ofBroker(1, fenced, new BrokerHealth(true, true, "topics=[orders]"), List.of());
        assertEquals("UP", health.status());
        assertEquals("the session expired", health.details().get("reason"));
        assertEquals("topics=[orders]", health.details().get("readyReason"));
    }

    @Test
    void shouldTakeAFencedBrokerOutOfService() {
        var fenced = new BrokerState(BrokerState.Status.FENCED, "the session expired", Optional.empty());

        var member = new EnsembleMember(2, "h2:2181", EnsembleMember.State.DOWN);
        HealthCheck.Result health =
                HealthCheck.ofBroker(1, fenced, new BrokerHealth(false, false, fenced.reason()), List.of(member));
        assertEquals("OUT_OF_SERVICE", health.status());
        assertEquals(
                List.of(Map.of("id", 2, "address", "h2:2181", "state", "DOWN")),
                health.details().get("ensembleMembers"));
    }

    /** Both versions of Actuator are on the class path, and either may supply the bean. */
    private static String health(ApplicationContext context) {
        Object indicator = context.getBean("tidemarkHealthIndicator");
        return indicator instanceof HealthIndicator boot3
                ? boot3.health().getStatus().getCode()
                : ((org.springframework.boot.health.contributor.HealthIndicator) indicator)
                        .health()
                        .getStatus()
                        .getCode();
    }

    private static void assertFailure(AssertableApplicationContext context, String text) {
        var analysis = new StartFailureAnalyzer().analyze(context.getStartupFailure());
        assertNotNull(analysis, () -> String.valueOf(context.getStartupFailure()));
        assertTrue(analysis.getDescription().contains(text), analysis::getDescription);
    }
}
