package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.tidemark.client.Client;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.client.NewTopic;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Topic;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.ValueCodec;
import io.tidemark.spring.OrderEvents.Cancelled;
import io.tidemark.spring.OrderEvents.Event;
import io.tidemark.spring.OrderEvents.Placed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Async;

/** Listener methods, the template and topic beans, on an embedded broker. */
final class TidemarkListenerAutoConfigurationTest {
    @TempDir
    Path directory;

    record Order(String id, int cents) {}

    static class Orders {
        final List<Object> seen = new CopyOnWriteArrayList<>();

        @Bean
        static NewTopic ordersTopic() {
            return NewTopic.builder("orders").partitions(1).replicationFactor(1).build();
        }

        @Bean
        static NewTopic receiptsTopic() {
            return NewTopic.builder("receipts")
                    .partitions(1)
                    .replicationFactor(1)
                    .build();
        }
    }

    static class Billing extends Orders {
        @TidemarkListener(topic = "orders", group = "${group:billing}", attempts = "2", backoff = "1ms")
        void on(List<Order> orders) {
            if (orders != null && orders.get(0).cents() < 0) {
                throw new IllegalStateException("negative amount");
            }
            seen.add(orders == null ? "tombstone" : orders.get(0));
        }
    }

    static class Relay extends Orders {
        private final TidemarkTemplate template;

        Relay(TidemarkTemplate template) {
            this.template = template;
            template.send("orders", "early", new Order("early", 1)).join();
        }

        @TidemarkListener(topic = "orders", group = "relay", backoff = "1ms", executor = "pool")
        CompletableFuture<?> on(Message<Order> message) {
            template.send("receipts", null, message.value().id() + message.attempt())
                    .join();
            return message.attempt() == 1
                    ? CompletableFuture.failedFuture(new IOException("busy"))
                    : CompletableFuture.completedFuture(true);
        }

        @TidemarkListener(topic = "receipts", group = "mail")
        void onReceipt(String receipt) {
            seen.add(receipt);
        }

        @Bean
        static Executor pool() {
            return task -> new Thread(task).start();
        }
    }

    static class Transactional {
        @Bean
        Consumer<Listener.Builder<?>> transactional() {
            return Listener.Builder::transactional;
        }
    }

    static class OwnCodec extends Orders {
        @Bean
        static Topic<Order> topic() {
            return Topic.of("orders", ValueCodec.of(order -> new byte[] {7}, bytes -> new Order("own", bytes[0])));
        }

        @TidemarkListener(topic = "orders", group = "own")
        void on(Order order) {
            seen.add(order);
        }
    }

    static class Delayed extends Orders {
        @TidemarkListener(id = "mail", topic = "orders", group = "g", retryAfter = "${delays:1ms, 1h}")
        void on(Message<String> message) {
            seen.add(message.value() + message.attempt());
            throw new IllegalStateException("busy");
        }
    }

    static class Detached {
        @Async
        @TidemarkListener(topic = "orders", group = "g")
        void on(Order order) {}
    }

    static class Unresolved {
        @TidemarkListener(topic = "orders", group = "${missing}")
        void on(Order order) {}
    }

    static class Batches extends Orders {
        final AtomicInteger outages = new AtomicInteger(3);

        @Bean
        static Consumer<Listener.Builder<?>> defaults() {
            return builder -> builder.attempts(2);
        }

        @TidemarkListener(
                id = "store",
                topic = "orders",
                group = "#{'a' + 1}",
                batch = "2",
                deadLetters = "receipts",
                backoff = "1ms",
                autoStart = "false",
                finalErrors = ArithmeticException.class)
        void on(List<Order> orders) {
            switch (orders.get(0).id()) {
                case "final" -> throw new ArithmeticException();
                case "bad" -> throw new IllegalStateException(new SQLException("duplicate", "23505"));
                case "late" -> {
                    if (outages.getAndDecrement() > 0) {
                        throw new IllegalStateException(new SQLException("shutting down", "57P01"));
                    }
                }
                default -> seen.add(orders.size());
            }
        }

        @TidemarkListener(topic = "receipts", group = "dead")
        void onDead(List<Message<Order>> letters) {
            letters.forEach(letter -> seen.add(letter.value().id()
                    + DeadLetter.of(letter.record()).orElseThrow().attempts()));
        }
    }

    static class Threads extends Orders {
        private final TidemarkTemplate template;

        Threads(TidemarkTemplate template) {
            this.template = template;
        }

        @TidemarkListener(topic = "orders", group = "relay", backoff = "1ms", transactional = true)
        void relay(Message<String> message) {
            Runnable sends = () -> {
                template.send("receipts", null, "template" + message.attempt()).join();
                message.send(Topic.of("receipts", ValueCodec.utf8()), null, "message" + message.attempt());
            };
            CompletableFuture.runAsync(sends).join();
            if (message.attempt() == 1) {
                throw new IllegalStateException("busy");
            }
        }

        @TidemarkListener(topic = "receipts", group = "mail")
        void on(String receipt) {
            seen.add(receipt);
        }

        @TidemarkListener(topic = "receipts", group = "archive")
        void on(byte[] receipt) {}
    }

    static class Events extends Orders {
        @TidemarkListener(topic = "receipts", group = "billing")
        void onOtherTopic(String receipt) {}

        @TidemarkListener(topic = "orders", group = "same", autoStart = "false")
        void onOne(Message<Event> event) {}

        @TidemarkListener(topic = "orders", group = "same", batch = "5", autoStart = "false")
        void onSeveral(List<Event> events) {}

        @TidemarkListener(topic = "orders", group = "other", autoStart = "false")
        void onOtherGroup(Placed event) {}
    }

    static class Split extends Orders {
        @TidemarkListener(id = "placed", topic = "orders", group = "split", autoStart = "${placed:}")
        void onPlaced(Placed event) {}

        @TidemarkListener(id = "cancelled", topic = "${topic:orders}", group = "split", autoStart = "${cancelled:}")
        void onCancelled(Message<Cancelled> event) {}
    }

    private ApplicationContextRunner with(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .withConfiguration(AutoConfigurations.of(
                        TidemarkAutoConfiguration.class,
                        TidemarkListenerAutoConfiguration.class,
                        TidemarkActuatorAutoConfiguration.class))
                .withUserConfiguration(beans)
                .withPropertyValues(
                        "tidemark.broker-id=1", "tidemark.data-directory=" + directory, "tidemark.coordination=local:");
    }

    private static void awaitSeen(ApplicationContext context, Object... values) {
        List<Object> seen = context.getBean(Orders.class).seen;
        await("the values", () -> seen.size() >= values.length);
        assertEquals(List.of(values), seen);
    }

    @Test
    @Tag("slow")
    void shouldDecodeJsonAndNameAStuckRecordInTheHealth() {
        with(Billing.class).run(context -> {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            template.send("orders", "a", List.of(new Order("a", 1))).join();
            template.send("orders", "a", null).join();
            awaitSeen(context, new Order("a", 1), "tombstone");
            HealthIndicator health = context.getBean(HealthIndicator.class);
            assertEquals("UP", health.health().getStatus().getCode());

            template.send("orders", "b", List.of(new Order("b", -1))).join();
            await("the health", () -> health.health().getStatus().getCode().equals("OUT_OF_SERVICE"));
            String details = health.health().getDetails().get("listeners").toString();
            assertTrue(details.matches(".*billing.*STUCK.*partition=0, offset=2.*negative amount.*"), details);

            context.stop();
            assertEquals(List.of(), context.getBean(Client.class).listeners());
            assertEquals(
                    List.of(),
                    context.getBean(Client.class)
                            .admin()
                            .describeConsumerGroup("billing")
                            .members());
        });
    }

    @Test
    @Tag("slow")
    void shouldStayHealthyWhileARecordWaitsForItsDelay() {
        with(Delayed.class).run(context -> {
            context.getBean(TidemarkTemplate.class).send("orders", "a", "a").join();
            awaitSeen(context, "a1", "a2");
            HealthIndicator health = context.getBean(HealthIndicator.class);
            Listener listener = context.getBean(ListenerRegistry.class).get("mail");
            await("the count", () -> listener.waiting() == 1);
            assertEquals("UP", health.health().getStatus().getCode());
        });
    }

    @Test
    @Tag("slow")
    void shouldGiveOneMethodSeveralTypes() {
        with(OrderEvents.class, Events.class).run(context -> {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            Stream.of(new Placed("a", 1), new Cancelled("a"), new Placed("b", 2))
                    .forEach(event -> template.send("orders", null, event).join());
            await("the events", () -> context.getBean(OrderEvents.class).open.equals(Map.of("b", 2)));
        });
    }

    @Test
    @Tag("slow")
    void shouldFailTheStartWithAMethodForEachType() {
        assertStartFails(with(Split.class), "common supertype with @JsonTypeInfo, or a topic for each type");
        assertStartFails(with(Split.class), "invalid configuration: two @TidemarkListener methods");
        assertStartFails(with(Split.class).withPropertyValues("placed=false", "cancelled=false"), "group=split");
    }

    @Test
    @Tag("slow")
    void shouldRunOnlyOneOfTwoAlternativesWithDifferentTypes() {
        with(Split.class).withPropertyValues("cancelled=false").run(context -> {
            ListenerRegistry registry = context.getBean(ListenerRegistry.class);
            Exception e = assertThrows(RuntimeException.class, registry.get("cancelled")::start);
            assertTrue(e.getMessage().matches(".*group=split.*onPlaced.*onCancelled.*"), e::toString);

            registry.get("placed").stop();
            registry.get("cancelled").start();
            assertTrue(registry.get("cancelled").status().isHealthy());
        });
    }

    @Test
    void shouldShowTheMethodForSeveralTypesInTheGuide() throws IOException {
        String source = Files.readString(Path.of("src/test/java/io/tidemark/spring/OrderEvents.java"));
        String guide = Files.readString(Path.of("../../docs/reference/listeners.md"));
        assertTrue(guide.contains(source.substring(source.indexOf("@Service"))));
    }

    @Test
    @Tag("slow")
    void shouldLeaveAFailureUnseenIfTheCallerIgnoresIt() {
        with(Orders.class).run(context -> {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            byte[] tooLarge = new byte[2 << 20];
            assertThrows(CompletionException.class, template.send("orders", null, tooLarge)::join);
            CompletableFuture<?> ignored = template.send("receipts", null, tooLarge);
            await("the failure", ignored::isDone);

            String message =
                    assertThrows(FailedSendsException.class, template::close).getMessage();
            assertTrue(message.contains("count=1, first=[topic=receipts"), message);
        });
    }

    @Test
    @Tag("slow")
    void shouldSendAtOnceOutsideATransaction() {
        with(Relay.class).run(context -> awaitSeen(context, "early1", "early2"));
    }

    @Test
    @Tag("slow")
    void shouldDropTheSendsOfAFailedAttemptInATransaction() {
        with(Relay.class, Transactional.class).run(context -> awaitSeen(context, "early2"));
    }

    @Test
    void shouldUseTheCodecOfATopicBeanAndContinueTheSendersTrace() {
        List<String> parents = new CopyOnWriteArrayList<>();
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(new Propagation(parents));
        with(OwnCodec.class).withBean(ObservationRegistry.class, () -> registry).run(context -> {
            context.getBean(TidemarkTemplate.class)
                    .send("orders", null, new Order("a", 1))
                    .join();

            awaitSeen(context, new Order("own", 7));
            assertEquals(List.of("process orders after send orders"), parents);
        });
    }

    /** Carries the name of the sender's observation in a header, as Micrometer Tracing carries its span. */
    record Propagation(List<String> parents) implements ObservationHandler<Observation.Context> {
        @Override
        public void onStart(Observation.Context context) {
            if (context instanceof SenderContext<?> sender) {
                inject(sender);
            } else if (context instanceof ReceiverContext<?> receiver) {
                parents.add(context.getContextualName() + " after " + extract(receiver));
            }
        }

        private static <C> void inject(SenderContext<C> context) {
            var parent = context.getParentObservation();
            String suffix =
                    parent == null ? "" : " in " + parent.getContextView().getContextualName();
            context.getSetter().set(context.getCarrier(), "traceparent", context.getContextualName() + suffix);
        }

        private static <C> String extract(ReceiverContext<C> context) {
            return context.getGetter().get(context.getCarrier(), "traceparent");
        }

        @Override
        public boolean supportsContext(Observation.Context context) {
            return true;
        }
    }

    @Test
    @Tag("slow")
    void shouldNameAMethodThatCannotBeAListener() {
        assertStartFails(with(Detached.class), "Detached.on; it must finish its work");
        assertStartFails(with(Unresolved.class), "a placeholder has no value");
        assertStartFails(with(Delayed.class).withPropertyValues("delays=1 min"), "retryAfter=1 min");
        assertStartFails(with(OwnCodec.class).withPropertyValues("tidemark.broker-enabled=false"), "needs a broker");
    }

    @Test
    @Tag("slow")
    void shouldStartABatchMethodByNameAndClassifyItsErrors() {
        with(Batches.class).run(context -> {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            Stream.of("a", "b", "late", "final", "bad")
                    .forEach(id ->
                            template.send("orders", null, new Order(id, 1)).join());
            context.stop();
            context.start();
            ListenerRegistry registry = context.getBean(ListenerRegistry.class);
            assertThrows(IllegalArgumentException.class, () -> registry.get("missing"));
            assertEquals(
                    ListenerStatus.State.CLOSED, registry.get("store").status().state());
            assertEquals("a1", registry.get("store").status().group());

            registry.get("store").start();
            awaitSeen(context, 2, "final1", "bad2");
        });
    }

    @Test
    @Tag("slow")
    void shouldKeepOnlyMessageSendInTheTransactionAndTheTraceOnAnotherThread() {
        List<String> parents = new CopyOnWriteArrayList<>();
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(new Propagation(parents));
        with(Threads.class).withBean(ObservationRegistry.class, () -> registry).run(context -> {
            ProducerRecord traced = new ProducerRecord("orders", new byte[0])
                    .withHeader("empty", null)
                    .withHeader("long", new byte[300])
                    .withHeader("traceparent", new byte[] {'x'});
            context.getBean(TidemarkTemplate.class).send(traced).join();

            awaitSeen(context, "template1", "template2", "message2");
            assertEquals("process orders after x", parents.get(0));
            assertTrue(parents.contains("process receipts after send receipts in process orders"), parents::toString);
        });
    }

    @Test
    @Tag("slow")
    void shouldUseAttemptsForAnOutageIfTheListIsOff() {
        with(Batches.class)
                .withPropertyValues("tidemark.listener-temporary-errors=none")
                .run(context -> {
                    context.getBean(TidemarkTemplate.class)
                            .send("orders", null, new Order("late", 1))
                            .join();
                    context.getBean(ListenerRegistry.class).get("store").start();
                    awaitSeen(context, "late2");
                });
    }

    @Test
    @Tag("slow")
    void shouldReadAnObjectAsAListOfOneAndCompareTopicBeans() {
        with(Billing.class).run(context -> {
            context.getBean(TidemarkTemplate.class)
                    .send("orders", null, new Order("\u00e4", 1))
                    .join();
            awaitSeen(context, new Order("\u00e4", 1));

            Client client = context.getBean(Client.class);
            NewTopic.Builder bean = NewTopic.builder("t")
                    .partitions(1)
                    .setting("retention.ms", "1h")
                    .setting("cleanup.policy", "delete,compact")
                    .setting("min.insync.replicas", "1")
                    .setting("compression.type", "producer")
                    .setting("unclean.leader.election.enable", "false");
            client.admin().createTopic(bean.build());
            TopicDescription topic = client.admin().describeTopic("t");
            assertEquals(List.of(), TopicBeans.differences(bean.build(), topic));
            assertEquals(
                    List.of("partitions=1 (bean: 2)", "retention.ms=3600000 (bean: 5)"),
                    TopicBeans.differences(
                            bean.partitions(2).setting("retention.ms", "5").build(), topic));
        });
    }

    private static void assertStartFails(ApplicationContextRunner runner, String text) {
        runner.run(context -> {
            String message = context.getStartupFailure().getCause().getMessage();
            assertTrue(message.contains(text), message);
        });
    }
}
