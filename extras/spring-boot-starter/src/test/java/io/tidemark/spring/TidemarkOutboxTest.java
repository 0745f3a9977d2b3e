package io.tidemark.spring;

import static io.tidemark.spring.DatabaseApplication.MANAGER;
import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.annotation.Propagation.REQUIRED;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.client.MessageHandler;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.spring.DatabaseApplication.Account;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The outbox and the inbox on a real PostgreSQL server. */
@Tag("slow")
class TidemarkOutboxTest extends DatabaseCase {
    record Order(String id) {}

    /** What a test makes the listeners do, and what they have seen. */
    static class Script {
        final List<String> mails = new CopyOnWriteArrayList<>();
        volatile MessageHandler<Order> afterWrites = message -> {};
        volatile Message<String> last;

        @TidemarkListener(topic = "mail", group = "mail")
        void mail(Message<String> message) {
            last = message;
            mails.add(message.value());
        }

        @TransactionalEventListener
        void afterCommit(Runnable event) {
            event.run();
        }
    }

    static class Billing {
        private final JdbcTemplate jdbc;
        private final TidemarkOutbox outbox;
        private final Script script;

        Billing(JdbcTemplate jdbc, TidemarkOutbox outbox, Script script) {
            this.jdbc = jdbc;
            this.outbox = outbox;
            this.script = script;
        }

        @Transactional(transactionManager = MANAGER, isolation = Isolation.REPEATABLE_READ)
        @TidemarkListener(
                id = "bill",
                topic = "orders",
                group = "bill",
                inbox = true,
                retryAfter = "1ms",
                deadLetters = "dead")
        void bill(Message<Order> message) throws Exception {
            jdbc.update(
                    "INSERT INTO bills VALUES (?, ?)",
                    message.group(),
                    message.value().id());
            outbox.send("mail", "key", message.value().id() + message.attempt());
            script.afterWrites.handle(message);
        }

        @TidemarkListener(id = "batch", topic = "orders", group = "batch", inbox = true, batch = "10")
        void batch(List<Order> orders) {
            orders.forEach(order -> jdbc.update("INSERT INTO bills VALUES ('batch', ?)", order.id()));
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Cases {
        ConfigurableApplicationContext context;
        TidemarkOutbox outbox;
        JdbcTemplate jdbc;
        Script script;

        void start(String profile) {
            sql.execute("DROP TABLE IF EXISTS tidemark_inbox");
            context = run(
                    List.of(Script.class, Billing.class),
                    "--spring.profiles.active=" + profile,
                    "--tidemark.outbox.name=" + profile,
                    "--tidemark.inbox.retention=1h");
            outbox = context.getBean(TidemarkOutbox.class);
            jdbc = context.getBean(JdbcTemplate.class);
            script = context.getBean(Script.class);
        }

        @AfterAll
        void stop() {
            context.close();
        }

        @BeforeEach
        void reset() {
            script.mails.clear();
            script.afterWrites = message -> {};
            sql.execute("DELETE FROM bills");
        }

        TransactionTemplate transactions(String manager) {
            return new TransactionTemplate(context.getBean(manager, PlatformTransactionManager.class));
        }

        void in(Propagation propagation, Runnable... steps) {
            TransactionTemplate template = transactions(MANAGER);
            template.setPropagationBehavior(propagation.value());
            template.executeWithoutResult(status -> Stream.of(steps).forEach(Runnable::run));
        }

        void rollBack(Propagation propagation, Runnable step) {
            assertThrows(
                    ArithmeticException.class,
                    () -> in(propagation, step, () -> {
                        throw new ArithmeticException();
                    }));
        }

        Runnable mail(String text) {
            return () -> outbox.send("mail", "key", text);
        }

        void place(String id) {
            in(REQUIRED, () -> outbox.send("orders", "key", new Order(id)));
        }

        Listener listener(String id) {
            return context.getBean(ListenerRegistry.class).get(id);
        }

        void awaitMails(String... expected) {
            await("the mails", () -> script.mails.size() >= expected.length);
            assertEquals(List.of(expected), script.mails);
        }

        void awaitBills(String... ids) {
            String query = "SELECT id FROM bills WHERE who = ? ORDER BY id";
            for (String group : List.of("bill", "batch")) {
                await("the bills", () -> sql.queryForList(query, group).size() >= ids.length);
                assertEquals(List.of(ids), sql.queryForList(query, String.class, group));
            }
        }

        @Test
        void shouldPublishOnlyWhatCommits() {
            rollBack(REQUIRED, () -> in(REQUIRED, mail("no"), () -> in(Propagation.REQUIRES_NEW, mail("a"))));
            in(REQUIRED, () -> rollBack(Propagation.REQUIRES_NEW, mail("no")), mail("b"));
            in(REQUIRED, () -> in(Propagation.SUPPORTS, mail("c")));
            in(REQUIRED, () -> context.publishEvent((Runnable) () -> in(Propagation.REQUIRES_NEW, mail("d"))));
            awaitMails("a", "b", "c", "d");
        }

        @Test
        void shouldKeepTheTypeIdsOfAList() {
            in(REQUIRED, () -> outbox.send("mail", "key", List.of(new OrderEvents.Cancelled("a"))));
            awaitMails("[{\"type\":\"cancelled\",\"id\":\"a\"}]");
        }

        @Test
        void shouldRejectASendThatNoCommitFollows() {
            // Spring only logs what an event listener throws.
            List<Exception> errors = new CopyOnWriteArrayList<>();
            Runnable send = () -> {
                jdbc.execute("SELECT 1");
                errors.add(assertThrows(IllegalStateException.class, mail("no")::run));
            };
            send.run();
            in(Propagation.SUPPORTS, send);
            in(REQUIRED, () -> in(Propagation.NOT_SUPPORTED, send));
            in(REQUIRED, () -> context.publishEvent(send));
            in(REQUIRED, () -> context.publishEvent((Runnable) () -> in(REQUIRED, send)));
            in(
                    REQUIRED,
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            send.run();
                        }
                    }));
            transactions("otherManager").executeWithoutResult(status -> send.run());
            TransactionTemplate readOnly = transactions(MANAGER);
            readOnly.setReadOnly(true);
            readOnly.executeWithoutResult(status -> send.run());
            assertEquals(
                    8,
                    errors.stream()
                            .filter(error -> error.getMessage().contains("outside a writable"))
                            .count());
        }

        @Test
        void shouldContinueTheTraceAndKeepTheMethodsIsolation() {
            script.afterWrites = message -> mail(jdbc.queryForObject("SHOW transaction_isolation", String.class))
                    .run();
            Observation.createNotStarted("request", context.getBean(ObservationRegistry.class))
                    .observe(() -> place("a"));
            awaitMails("a1", "repeatable read");
            awaitBills("a");
            assertEquals("request", new String(script.last.record().header("traceparent"), UTF_8));
        }

        @Test
        void shouldApplyARecordOnceThroughARetryAResendAndAReset() {
            script.afterWrites = message -> {
                if (message.attempt() == 1) {
                    throw new IOException("a checked exception, after which Spring would commit");
                }
                assertThrows(DataAccessException.class, () -> jdbc.execute("SELECT 1 / 0"));
            };
            place("a");
            await("the dead letter", () -> listener("bill").status().deadLetters() == 1);
            script.afterWrites = message -> {};
            Client client = context.getBean(Client.class);
            client.resendDeadLetters("dead", ResendOptions.ALL);
            awaitMails("a1");

            context.stop();
            List.of("bill", "batch").forEach(client.admin()::deleteConsumerGroup);
            place("b");
            context.start();
            awaitMails("a1", "b1");
            awaitBills("a", "b");
            assertEquals(List.of(), sql.queryForList("SELECT 1 FROM tidemark_inbox WHERE expires_at > now() + '1h'"));
        }

        @Test
        @Tag("long")
        void shouldUseNoAttemptInAnOutage() {
            script.afterWrites = message -> {
                script.afterWrites = next -> {};
                postgres.stop(/* isCrash= */ true);
                throw new IOException("an error that hides its cause");
            };
            place("a");
            await("the failure", () -> !listener("bill").status().failures().isEmpty());
            postgres.start();
            awaitMails("a1");
            awaitBills("a");
            context.getBean(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();
        }
    }

    @Nested
    class Jdbc extends Cases {
        @BeforeAll
        void start() {
            start("jdbc");
        }

        @Test
        void shouldFollowSavepoints() {
            in(
                    REQUIRED,
                    () -> rollBack(Propagation.NESTED, mail("no")),
                    () -> in(Propagation.NESTED, mail("a")),
                    mail("b"));
            awaitMails("a", "b");
        }

        @Test
        void shouldRejectSendsThatBypassTheOutbox() {
            TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
            script.afterWrites = message -> {
                assertThrows(IllegalStateException.class, () -> template.send("mail", "key", "no"));
                assertThrows(
                        IllegalStateException.class,
                        () -> message.send(Topic.of("mail", ValueCodec.utf8()), "key", "no"));
            };
            place("a");
            awaitMails("a1");
            awaitBills("a");
        }

        @Test
        void shouldNameAHeldRowAndMeasureItsAge() {
            var health = healthOf(context);
            SimpleMeterRegistry meters = metersOf(context);
            in(REQUIRED, () -> outbox.send("missing", "key", "held"), mail("a"));
            awaitMails("a");
            long id = sql.queryForObject("SELECT id FROM tidemark_outbox WHERE topic = 'missing'", Long.class);
            await("the row", () -> health.get().details().toString().contains("id=" + id + ", topic=missing"));
            assertEquals("OUT_OF_SERVICE", health.get().status());
            await(
                    "its age",
                    () -> meters.get("tidemark.outbox.oldest.age").timeGauge().value() > 0);

            context.getBean(Client.class).admin().createTopic("missing", 1, 1);
            await("the recovery", () -> health.get().status().equals("UP"));
        }
    }

    @Nested
    class Jpa extends Cases {
        @BeforeAll
        void start() {
            start("jpa");
        }

        private Account deposit() {
            Account account = SharedEntityManagerCreator.createSharedEntityManager(
                            context.getBean(EntityManagerFactory.class))
                    .find(Account.class, 1);
            account.cents++;
            mail("balance " + account.cents).run();
            return account;
        }

        // The first sender's UPDATE runs only at its commit, after another transaction has overtaken it.
        @Test
        void shouldKeepTheOrderOfAVersionedEntityAndSendDuringItsFlush() {
            assertThrows(
                    OptimisticLockingFailureException.class,
                    () -> in(REQUIRED, this::deposit, () -> in(Propagation.REQUIRES_NEW, this::deposit)));
            in(REQUIRED, () -> deposit().mailOnUpdate = "flushed");
            awaitMails("balance 1", "balance 2", "flushed");
        }
    }

    /** Sends while the application starts. */
    @Lazy(false)
    static class Greeting {
        Greeting(TidemarkOutbox outbox, @Qualifier(MANAGER) PlatformTransactionManager manager) {
            new TransactionTemplate(manager).executeWithoutResult(status -> outbox.send("mail", "key", "hello"));
        }
    }

    // Each start has an empty data directory, and so a new cluster.
    @Test
    void shouldReportOrAdoptTheRowsOfAnEarlierCluster() {
        String name = "--tidemark.outbox.name=restarted";
        try (var first = run(List.of(), name)) {
            TidemarkOutbox outbox = first.getBean(TidemarkOutbox.class);
            await("the relay", () -> outbox.status().isRelay());
            outbox.close();
            new TransactionTemplate(first.getBean(MANAGER, PlatformTransactionManager.class))
                    .executeWithoutResult(status -> outbox.send("mail", "key", "left"));
        }
        try (var second = run(List.of(Script.class, Greeting.class), name, "--connections=1")) {
            var gauge =
                    metersOf(second).get("tidemark.outbox.other.cluster.rows").gauge();
            await("the count", () -> gauge.value() == 1);
            await("the mail", () -> second.getBean(Script.class).mails.equals(List.of("hello")));
            var health = healthOf(second);
            await("the status", () -> health.get().status().equals("UP"));
            assertTrue(health.get().details().toString().contains("UPDATE public.tidemark_outbox"));
        }
        try (var third = run(List.of(Script.class, Greeting.class), name, "--tidemark.outbox.adopt-rows=true")) {
            await("the mails", () -> third.getBean(Script.class).mails.equals(List.of("left", "hello")));
        }
    }

    /** Beside its writable database, this application has one that takes no writes. */
    static class Refunds {
        private final JdbcTemplate jdbc;
        private final TransactionTemplate transactions;
        private final DataSource router;

        Refunds(JdbcTemplate jdbc, @Qualifier(MANAGER) PlatformTransactionManager manager, BeanFactory beans) {
            this.jdbc = jdbc;
            transactions = new TransactionTemplate(manager);
            router = beans.getBean("router", DataSource.class);
        }

        /** Its default is writable. No candidate, so that the other beans find the pool. */
        @Bean(autowireCandidate = false)
        static DataSource router() {
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return TransactionSynchronizationManager.getResource("tenant");
                }
            };
            String readOnly = url + "&options=-c%20default_transaction_read_only=on";
            router.setTargetDataSources(Map.of("b", new DriverManagerDataSource(readOnly)));
            router.setDefaultTargetDataSource(new DriverManagerDataSource(url));
            return router;
        }

        @TidemarkListener(id = "refund", topic = "mail", group = "refund", attempts = "1", deadLetters = "dead")
        void refund(String cause) {
            String insert = "INSERT INTO bills VALUES ('refund', '')";
            if (cause.equals("mistake")) {
                transactions.setReadOnly(true);
                transactions.executeWithoutResult(status -> jdbc.update(insert));
            }
            TransactionSynchronizationManager.bindResource("tenant", "b");
            try {
                new JdbcTemplate(router).update(insert);
            } finally {
                TransactionSynchronizationManager.unbindResource("tenant");
            }
        }
    }

    @Test
    void shouldWaitAfterARejectedWriteOnlyIfTheDatabaseTakesNone() {
        try (var service = run(List.of(Refunds.class), "--tidemark.listener-temporary-errors=outages")) {
            TidemarkTemplate template = service.getBean(TidemarkTemplate.class);
            Listener listener = service.getBean(ListenerRegistry.class).get("refund");
            template.send("mail", "key", "mistake").join();
            await("the dead letter", () -> listener.status().deadLetters() == 1);

            template.send("mail", "key", "outage").join();
            await(
                    "the outcome",
                    () -> listener.status().deadLetters() == 2
                            || listener.status().state() == ListenerStatus.State.STUCK);
            assertEquals(1, listener.status().deadLetters());
        }
    }

    static class Impatient {
        @Bean
        ClientConfig config() {
            return ClientConfig.builder().connectTimeout(Duration.ofSeconds(1)).build();
        }
    }

    @Test
    @Tag("long")
    void shouldStartAndSendWhileTheClusterIsDown() throws IOException {
        int port = freePort();
        try (var service = run(
                List.of(Script.class, Billing.class, Impatient.class),
                "--tidemark.outbox.name=early",
                "--tidemark.broker-enabled=false",
                "--tidemark.client.bootstrap-servers=127.0.0.1:" + port)) {
            new TransactionTemplate(service.getBean(MANAGER, PlatformTransactionManager.class))
                    .executeWithoutResult(
                            status -> service.getBean(TidemarkOutbox.class).send("orders", "key", new Order("a")));
            var cluster = run(List.of(), "--tidemark.port=" + port);
            try (cluster;
                    service) {
                await("the mail", () -> service.getBean(Script.class).mails.contains("a1"));
            }
        }
    }

    static class Suspending {
        @Transactional(transactionManager = MANAGER, propagation = Propagation.REQUIRES_NEW)
        @TidemarkListener(topic = "orders", group = "g", inbox = true)
        void on(String order) {}
    }

    static class Elsewhere {
        @Transactional("otherManager")
        @TidemarkListener(topic = "orders", group = "g", inbox = true)
        void on(String order) {}
    }

    static class Later {
        @TidemarkListener(topic = "orders", group = "g", inbox = true)
        CompletableFuture<?> on(String order) {
            return new CompletableFuture<>();
        }
    }

    @Test
    void shouldNotStartWithWritesOutsideTheInboxesTransaction() {
        assertFails("join the transaction", Suspending.class);
        assertFails("join the transaction", Elsewhere.class);
        assertFails("must return void", Later.class);
        assertFails("such as 14d", Elsewhere.class, "--tidemark.inbox.retention=14");
    }
}
