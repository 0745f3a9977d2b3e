package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/** Listener methods with {@code orderedByKey}, on a topic with one partition. A value starts with its key. */
@Tag("slow")
class OrderedByKeyTest extends DatabaseCase {
    static class Calls {
        final List<String> finished = new CopyOnWriteArrayList<>();
        final CountDownLatch answered = new CountDownLatch(1);

        @TidemarkListener(topic = "orders", group = "calls", orderedByKey = true, workers = "2")
        void call(String order) throws InterruptedException {
            if (order.equals("a1")) {
                answered.await();
            }
            finished.add(order);
        }
    }

    static class Billing {
        private final JdbcTemplate jdbc;
        volatile boolean isRejecting = true;

        Billing(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @TidemarkListener(
                id = "bill",
                topic = "orders",
                group = "bill",
                orderedByKey = true,
                inbox = true,
                workers = "4",
                backoff = "1ms")
        void bill(String order) {
            jdbc.update("INSERT INTO bills VALUES ('keys', ?)", order);
            if (isRejecting && order.equals("a1")) {
                throw new IllegalStateException("rejected");
            }
        }
    }

    static class WithTransactions {
        @TidemarkListener(topic = "orders", group = "g", orderedByKey = true, transactional = true)
        void on(String order) {}
    }

    static class WithBatches {
        @TidemarkListener(topic = "orders", group = "g", orderedByKey = true)
        void on(List<Message<String>> orders) {}
    }

    static class WithTransactionsByDefault {
        @Bean
        static Consumer<Listener.Builder<?>> defaults() {
            return Listener.Builder::transactional;
        }

        @TidemarkListener(topic = "orders", group = "g", orderedByKey = true)
        void on(String order) {}
    }

    @Test
    void shouldHandleOtherKeysWhileOneWaits() {
        try (ConfigurableApplicationContext context = run(List.of(Calls.class))) {
            Calls calls = context.getBean(Calls.class);
            send(context, "a1", "a2", "b1", "b2");
            await("the other key", () -> calls.finished.size() >= 2);
            calls.answered.countDown();
            await("both keys", () -> calls.finished.size() >= 4);
            assertEquals(List.of("b1", "b2", "a1", "a2"), calls.finished);
        }
    }

    @Test
    void shouldApplyEachRecordOnceWithTheInboxAlthoughLaterOnesFinishFirst() {
        try (ConfigurableApplicationContext context = run(List.of(Billing.class))) {
            send(context, "a1", "a2", "b1", "b2");
            await("the other key", () -> bills().size() >= 2);
            assertEquals(List.of("b1", "b2"), bills());

            // Without its progress, the listener gets all records again.
            Listener listener = context.getBean(ListenerRegistry.class).get("bill");
            listener.stop();
            Client client = context.getBean(Client.class);
            await(
                    "an empty group",
                    () -> client.admin().describeConsumerGroup("bill").members().isEmpty());
            client.admin().deleteConsumerGroup("bill");
            context.getBean(Billing.class).isRejecting = false;
            listener.start();
            send(context, "b3");
            await("all records", () -> bills().containsAll(List.of("a2", "b3")));
            assertEquals(List.of("a1", "a2", "b1", "b2", "b3"), bills());
        }
    }

    @Test
    void shouldNameTheMethodAndTheReasonForAConflict() {
        String prefix = ".on; orderedByKey cannot be combined with ";
        assertFails("WithTransactions" + prefix + "transactional, because", WithTransactions.class);
        assertFails("WithBatches" + prefix + "batches, because", WithBatches.class);
        assertFails(
                "WithTransactionsByDefault.on; invalid setting of a listener: group=g, topic=orders, orderedByKey",
                WithTransactionsByDefault.class);
    }

    private static void send(ConfigurableApplicationContext context, String... orders) {
        for (String order : orders) {
            context.getBean(TidemarkTemplate.class)
                    .send("orders", order.substring(0, 1), order)
                    .join();
        }
    }

    private static List<String> bills() {
        return sql.queryForList("SELECT id FROM bills ORDER BY id", String.class);
    }
}
