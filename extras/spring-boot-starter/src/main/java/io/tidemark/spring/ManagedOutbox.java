package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.jdbc.OtherCluster;
import io.tidemark.jdbc.Outbox;
import io.tidemark.jdbc.OutboxStatus;
import io.tidemark.log.thread.Runner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.ConfigurableTransactionManager;

/**
 * Owns the {@link Outbox} behind the bean {@link TidemarkOutbox}. The starter never calls that bean, because a test may
 * have replaced it with a mock. The outbox then never starts, and needs no database.
 *
 * <p>Neither bean needs one of the database, because those can need the outbox, as JPA does for its entity listeners.
 * {@link OutboxStart} brings them together. Thread-safe.
 */
final class ManagedOutbox {
    private static final int BEANS_WAIT_SECONDS = 10;

    /** Longer than a pool's usual timeout, whose error says more. */
    private static final int DATABASE_WAIT_SECONDS = 120;

    /** The parts that need the database. */
    record Started(DataSource source, JdbcTemplate jdbc, Outbox outbox) {}

    private final ConfigurableListableBeanFactory beans;
    private final TidemarkProperties properties;
    private final Codecs codecs;
    private final Traces traces;
    private final OutboxTransactions transactions;
    private volatile @Nullable Client client;
    private volatile @Nullable DataSource source;
    private volatile @Nullable Started started;
    private volatile boolean hasBeans;

    ManagedOutbox(
            ConfigurableListableBeanFactory beans,
            TidemarkProperties properties,
            Traces traces,
            OutboxTransactions transactions) {
        this.beans = beans;
        this.properties = properties;
        this.codecs = new Codecs(beans, beans.getBeanClassLoader());
        this.traces = traces;
        this.transactions = transactions;
    }

    TidemarkOutbox newBean(Client connected) {
        client = connected;
        return new TidemarkOutbox(this, codecs, traces, transactions);
    }

    /**
     * Starts the outbox if its tables exist, and creates every bean that a send uses. A send on a worker thread could
     * not create one: it would wait for Spring's lock, whose owner may be a bean that waits for this worker.
     *
     * <p>Missing tables are created as late as possible. A bean of the application may still run Flyway, which rejects
     * a schema that has tables but no history.
     */
    void start() {
        beans.getBean(TidemarkOutbox.BEAN);
        if (client == null) {
            return;
        }
        DataSource own = database();
        if (hasTables(own)) {
            tryToOpen();
        }
        transactions.beforeBegin(begun -> {
            if (started == null && begun.equals(own)) {
                tryToOpen();
            }
        });
        // A manager of a parent context was not post-processed.
        beans.getBeanProvider(ConfigurableTransactionManager.class).forEach(transactions::watch);
        var unused = traces.registry().get();
        codecs.preload();
        hasBeans = true;
    }

    private static boolean hasTables(DataSource database) {
        try {
            String find = "SELECT 1 WHERE to_regclass('tidemark_outbox') IS NOT NULL";
            return !new JdbcTemplate(database).queryForList(find).isEmpty();
        } catch (RuntimeException notYet) {
            // A bean of the application may start the database, or fill a routing data source.
            return false;
        }
    }

    private void tryToOpen() {
        try {
            open(database());
        } catch (RuntimeException notYet) {
            // A send, or else requireStarted, reports the cause if it lasts.
        }
    }

    /** Fails the application's start unless the outbox runs, or is a mock. */
    void requireStarted() {
        if (client != null) {
            started();
        }
    }

    /**
     * Returns the parts for a send. They exist already, unless the last attempt has failed, or the sender was created
     * before {@link OutboxStart}, as a bean is that a post-processor needs.
     */
    Started started() {
        if (!hasBeans) {
            withBeans(traces.registry());
        }
        Started known = started;
        return known != null ? known : open(withBeans(this::database));
    }

    /**
     * Runs a search for beans. Before {@link #start} has created them, a worker may need a bean whose creation waits
     * for that worker. The send then fails, so that the application's start does not hang.
     */
    <T> T withBeans(Supplier<T> search) {
        if (hasBeans || transactions.isContextThread()) {
            return search.get();
        }
        return onNewThread(
                new Runner("tidemark-outbox-beans"),
                search::get,
                BEANS_WAIT_SECONDS,
                "a send through the outbox needs beans that Spring cannot create yet; make the @Bean methods of"
                        + " topics, codecs, Jackson and observations static. If a post-processor or the web server"
                        + " needs the sending bean, annotate that with @DependsOn(\"" + TidemarkOutbox.START_BEAN
                        + "\")");
    }

    /** Returns null until the outbox has started. */
    @Nullable
    Outbox outbox() {
        Started known = started;
        return known == null ? null : known.outbox;
    }

    /** A bean that asks while it is created gets a running outbox, as a send does. */
    OutboxStatus status() {
        if (started == null && hasBeans && transactions.isContextThread()) {
            tryToOpen();
        }
        Outbox outbox = outbox();
        return outbox == null
                ? new OutboxStatus(false, Duration.ZERO, List.of(), "the outbox has not started")
                : outbox.status();
    }

    List<OtherCluster> otherClusters() {
        Outbox outbox = outbox();
        return outbox == null ? List.of() : outbox.otherClusters();
    }

    private DataSource database() {
        DataSource known = source;
        if (known == null) {
            known = ApplicationDatabase.of(beans).source();
            for (String name : beans.getBeanNamesForType(DataSource.class, false, false)) {
                // The last batch needs the pool, so Spring must close that later.
                beans.registerDependentBean(name, TidemarkOutbox.BEAN);
            }
            source = known;
        }
        return known;
    }

    /** Like the relay's, the new thread has none of the thread-local values by which a data source picks a tenant. */
    private Started open(DataSource database) {
        return onNewThread(
                new Runner("tidemark-outbox-start", Runner.DETACHED),
                () -> openOnce(database),
                DATABASE_WAIT_SECONDS,
                "the outbox cannot start, because its data source does not reply; check the database");
    }

    private synchronized Started openOnce(DataSource database) {
        Started known = started;
        try {
            if (known == null) {
                Outbox outbox = Outbox.builder(database, properties.outboxName())
                        .adoptRows(properties.adoptsOutboxRows())
                        .start(Objects.requireNonNull(client));
                known = new Started(database, new JdbcTemplate(database), outbox);
                started = known;
            }
            return known;
        } catch (SQLException | IllegalArgumentException e) {
            throw new InvalidPropertiesException("cannot use tidemark.outbox.name: " + e.getMessage());
        }
    }

    private static <T> T onNewThread(Runner runner, Callable<T> step, int waitSeconds, String onTimeout) {
        FutureTask<T> task = new FutureTask<>(step);
        runner.newThread(task).start();
        try {
            return task.get(waitSeconds, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException own ? own : new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new IllegalStateException("after " + waitSeconds + " s, " + onTimeout);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the wait for the outbox's start was interrupted", e);
        }
    }
}
