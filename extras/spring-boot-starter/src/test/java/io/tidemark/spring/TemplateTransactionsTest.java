package io.tidemark.spring;

import static io.tidemark.spring.DatabaseApplication.MANAGER;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.annotation.Propagation.NESTED;
import static org.springframework.transaction.annotation.Propagation.NOT_SUPPORTED;
import static org.springframework.transaction.annotation.Propagation.REQUIRED;
import static org.springframework.transaction.annotation.Propagation.REQUIRES_NEW;
import static org.springframework.transaction.annotation.Propagation.SUPPORTS;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The template sends nothing that a rollback on a real PostgreSQL server could make untrue. */
@Tag("slow")
class TemplateTransactionsTest extends DatabaseCase {
    record BeforeCommit(Runnable step) {}

    record AfterCommit(Runnable step) {}

    record AfterRollback(Runnable step) {}

    static class Script {
        final List<String> mails = new CopyOnWriteArrayList<>();
        volatile Runnable onOrder = () -> {};

        @TidemarkListener(topic = "mail", group = "mail")
        void mail(String text) {
            mails.add(text);
        }

        @TidemarkListener(topic = "orders", group = "relay", transactional = true, backoff = "1ms")
        void relay(String order) {
            onOrder.run();
        }

        @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
        void on(BeforeCommit event) {
            event.step.run();
        }

        @TransactionalEventListener
        void on(AfterCommit event) {
            event.step.run();
        }

        @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
        void on(AfterRollback event) {
            event.step.run();
        }
    }

    /** Like that of Spring Batch, it binds only itself to the thread. */
    static final class ResourcelessTransactionManager extends AbstractPlatformTransactionManager {
        private static final long serialVersionUID = 1L;

        @Override
        protected Object doGetTransaction() {
            return new Object();
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            TransactionSynchronizationManager.bindResource(this, List.of(transaction));
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {}

        @Override
        protected void doRollback(DefaultTransactionStatus status) {}

        @Override
        protected void doCleanupAfterCompletion(Object transaction) {
            TransactionSynchronizationManager.unbindResource(this);
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Cases {
        /** Spring only logs what a late callback throws, so the sends note their errors. */
        final List<String> errors = new CopyOnWriteArrayList<>();

        ConfigurableApplicationContext context;
        TidemarkTemplate template;
        PlatformTransactionManager manager;
        Script script;

        void start(String profile) {
            context = run(
                    List.of(Script.class), "--spring.profiles.active=" + profile, "--tidemark.outbox.name=" + profile);
            template = context.getBean(TidemarkTemplate.class);
            script = context.getBean(Script.class);
        }

        @AfterAll
        void stop() {
            context.close();
        }

        @BeforeEach
        void reset() {
            manager = context.getBean(MANAGER, PlatformTransactionManager.class);
            script.mails.clear();
            errors.clear();
        }

        Runnable in(Propagation propagation, Runnable... steps) {
            TransactionTemplate transactions = new TransactionTemplate(manager);
            transactions.setPropagationBehavior(propagation.value());
            return () ->
                    transactions.executeWithoutResult(status -> Stream.of(steps).forEach(Runnable::run));
        }

        Runnable rolledBack(Propagation propagation, Runnable step) {
            Runnable failing = in(propagation, step, () -> {
                throw new ArithmeticException();
            });
            return () -> assertThrows(ArithmeticException.class, failing::run);
        }

        Runnable readOnly(Runnable step) {
            TransactionTemplate transactions = new TransactionTemplate(manager);
            transactions.setReadOnly(true);
            return () -> transactions.executeWithoutResult(status -> step.run());
        }

        Runnable publish(Object event) {
            return () -> context.publishEvent(event);
        }

        static Runnable afterCommit(Runnable step) {
            return () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public int getOrder() {
                    return HIGHEST_PRECEDENCE;
                }

                @Override
                public void afterCommit() {
                    step.run();
                }
            });
        }

        Runnable mail(String text) {
            return () -> {
                try {
                    template.send("mail", "key", text).join();
                } catch (IllegalStateException e) {
                    errors.add(e.getMessage());
                }
            };
        }

        void awaitMails(String... expected) {
            await("the mails", () -> script.mails.size() >= expected.length);
            assertEquals(List.of(expected), script.mails);
        }

        @Test
        void shouldRejectASendThatARollbackCanFollow() {
            Runnable send = mail("no");
            List<Runnable> steps = List.of(
                    send,
                    in(SUPPORTS, send),
                    readOnly(send),
                    in(REQUIRES_NEW, send),
                    in(REQUIRED, in(REQUIRES_NEW), send),
                    in(REQUIRED, in(NOT_SUPPORTED), send),
                    publish(new BeforeCommit(send)),
                    publish(new AfterCommit(in(REQUIRES_NEW, send))),
                    afterCommit(in(REQUIRES_NEW, send)));
            steps.forEach(step -> in(REQUIRED, step).run());

            assertEquals(steps.size(), errors.size());
            String advice = ".*topic=mail.*TidemarkOutbox.*after the commit.*evenOnRollback.*";
            assertTrue(errors.get(0).matches(advice), errors::toString);
            mail("last").run();
            awaitMails("last");
        }

        @Test
        void shouldSendOnceTheTransactionHasCompleted() {
            in(REQUIRED, afterCommit(mail("a"))).run();
            in(REQUIRED, afterCommit(in(REQUIRED, in(REQUIRES_NEW), mail("b")))).run();
            in(REQUIRED, publish(new AfterCommit(mail("c")))).run();
            in(REQUIRED, publish(new AfterCommit(in(REQUIRED, mail("d"))))).run();
            rolledBack(REQUIRED, publish(new AfterRollback(mail("e")))).run();
            in(REQUIRED, in(REQUIRES_NEW, afterCommit(mail("f")))).run();
            assertEquals(List.of(), errors);
            awaitMails("a", "b", "c", "d", "e", "f");
        }

        @Test
        void shouldSendWhereNothingCanRollBackOrOnRequest() {
            readOnly(mail("a")).run();
            in(SUPPORTS, mail("b")).run();
            rolledBack(REQUIRED, in(NOT_SUPPORTED, mail("c"))).run();
            rolledBack(
                            REQUIRED,
                            () -> template.evenOnRollback()
                                    .send("mail", "key", "d")
                                    .join())
                    .run();
            assertEquals(List.of(), errors);
            awaitMails("a", "b", "c", "d");
        }
    }

    @Nested
    class Jdbc extends Cases {
        @BeforeAll
        void start() {
            start("jdbc");
        }

        @Test
        void shouldFollowAManagerThatIsNoBean() {
            manager = new JdbcTransactionManager(new DriverManagerDataSource(url));
            in(REQUIRED, mail("no"), afterCommit(mail("a")), publish(new AfterCommit(mail("b"))))
                    .run();
            assertEquals(1, errors.size());
            awaitMails("a", "b");
        }

        @Test
        void shouldSendInATransactionWithoutResources() {
            new TransactionTemplate(new ResourcelessTransactionManager()).executeWithoutResult(status -> {
                mail("a").run();
                in(REQUIRED, mail("no")).run();
                mail("b").run();
            });
            assertEquals(1, errors.size());
            awaitMails("a", "b");
        }

        @Test
        void shouldSendFromATransactionalListenerOnlyWhatTheDatabaseCommits() {
            Runnable secondAttempt = () -> {
                rolledBack(REQUIRED, mail("no")).run();
                in(REQUIRED, mail("a"), rolledBack(NESTED, mail("no")), in(NESTED, mail("b")), afterCommit(mail("c")))
                        .run();
            };
            script.onOrder = () -> {
                script.onOrder = secondAttempt;
                in(REQUIRED, mail("no")).run();
                template.evenOnRollback().send("mail", "key", "audit").join();
                throw new IllegalStateException("the first attempt fails");
            };
            template.send("orders", "key", "order").join();
            awaitMails("audit", "a", "b", "c");
        }
    }

    @Nested
    class Jpa extends Cases {
        @BeforeAll
        void start() {
            start("jpa");
        }
    }
}
