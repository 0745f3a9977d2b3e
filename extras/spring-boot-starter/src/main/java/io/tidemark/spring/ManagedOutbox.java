package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.jdbc.OtherCluster;
import io.tidemark.jdbc.Outbox;
import io.tidemark.jdbc.OutboxStatus;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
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
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkOutbox.class);

    /** The parts that need the database. */
    record Started(DataSource source, JdbcTemplate jdbc, Outbox outbox) {}

    private final ConfigurableListableBeanFactory beans;
    private final TidemarkProperties properties;
    private final Codecs codecs;
    private final Traces traces;
    private final OutboxTransactions transactions;
    private final Lock opening = new ReentrantLock();
    private volatile @Nullable Client client;
    private volatile @Nullable DataSource source;
    private volatile @Nullable Started started;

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
     * Starts the outbox, and creates every bean that a send uses. A send on a worker thread could not create one: it
     * would wait for Spring's lock, whose owner may be a bean that waits for this worker.
     */
    void start() {
        beans.getBean(TidemarkOutbox.BEAN);
        if (client == null) {
            return;
        }
        try {
            open(database());
        } catch (SQLException notYet) {
            // A bean that Spring does not know as an initializer may start the database, or create its tables.
            LOG.info("the outbox starts after the application's beans: {}", notYet.getMessage());
        }
        // A manager of a parent context was not post-processed.
        beans.getBeanProvider(ConfigurableTransactionManager.class).forEach(transactions::watch);
        codecs.preload();
        var unused = traces.registry().get();
    }

    /** Fails the application's start unless the outbox runs, or is a mock. */
    void requireStarted() {
        if (client != null) {
            started();
        }
    }

    /**
     * Returns the parts for a send. They exist already, unless the first attempt has failed, or the sender was created
     * before {@link OutboxStart}, as a bean is that a post-processor or the data source needs.
     */
    Started started() {
        Started known = started;
        try {
            return known != null ? known : open(database());
        } catch (SQLException e) {
            throw invalid(e);
        }
    }

    /** Returns null until the outbox has started. */
    @Nullable
    Outbox outbox() {
        Started known = started;
        return known == null ? null : known.outbox;
    }

    OutboxStatus status() {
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
        if (known != null) {
            return known;
        } else if (!transactions.isContextThread()) {
            throw new IllegalStateException("cannot send through the outbox from this thread before it has started:"
                    + " thread=" + Thread.currentThread().getName() + "; annotate the bean that starts the thread"
                    + " with @DependsOn(\"" + TidemarkOutbox.START_BEAN + "\")");
        }
        DataSource found = ApplicationDatabase.of(beans).source();
        for (String name : beans.getBeanNamesForType(DataSource.class, false, false)) {
            // The last batch needs the pool, so Spring must close that later.
            beans.registerDependentBean(name, TidemarkOutbox.BEAN);
        }
        source = found;
        return found;
    }

    private Started open(DataSource database) throws SQLException {
        opening.lock();
        try {
            Started known = started;
            if (known == null) {
                Outbox outbox = Outbox.builder(database, properties.outboxName())
                        .adoptRows(properties.adoptsOutboxRows())
                        .start(Objects.requireNonNull(client));
                known = new Started(database, new JdbcTemplate(database), outbox);
                started = known;
            }
            return known;
        } catch (IllegalArgumentException e) {
            throw invalid(e);
        } finally {
            opening.unlock();
        }
    }

    private static InvalidPropertiesException invalid(Exception cause) {
        return new InvalidPropertiesException("cannot use tidemark.outbox.name: " + cause.getMessage());
    }
}
