package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.Topic;
import io.tidemark.jdbc.OtherCluster;
import io.tidemark.jdbc.Outbox;
import io.tidemark.jdbc.OutboxStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.ConfigurableTransactionManager;

/**
 * Sends records that are published if, and only if, the current database transaction commits. It encodes and traces
 * them as {@link TidemarkTemplate} does. The bean exists if {@code tidemark.outbox.name} is set. Thread-safe.
 *
 * @see Outbox
 */
public final class TidemarkOutbox implements AutoCloseable {
    static final String BEAN = BeanNames.PREFIX + "tidemarkOutbox";
    static final String START_BEAN = BeanNames.PREFIX + "tidemarkOutboxStart";

    /** The parts that need the database. */
    private record Started(DataSource source, JdbcTemplate jdbc, Outbox outbox) {}

    private final Client client;
    private final ConfigurableListableBeanFactory beans;
    private final Codecs codecs;
    private final Traces traces;
    private final OutboxTransactions transactions;
    private volatile @Nullable Started started;

    /** Needs no bean of the database, because those can need this one, as JPA does for its entity listeners. */
    TidemarkOutbox(
            Client client, ConfigurableListableBeanFactory beans, Traces traces, OutboxTransactions transactions) {
        this.client = client;
        this.beans = beans;
        this.codecs = new Codecs(beans, beans.getBeanClassLoader());
        this.traces = traces;
        this.transactions = transactions;
        transactions.beforeBegin(this::tryToStart);
    }

    /** A send could start the outbox too, but would need a second connection while it holds one. */
    private void tryToStart() {
        try {
            if (started == null) {
                beans.getBean(START_BEAN);
            }
        } catch (BeansException notYet) {
            // The database's initialization may have begun this transaction. Spring reports any other cause later.
        }
    }

    /** The bean {@link #START_BEAN} calls this once the database is initialized. */
    void start(TidemarkProperties properties) {
        DataSource source = ApplicationDatabase.of(beans).source();
        // A manager of a parent context was not post-processed.
        beans.getBeanProvider(ConfigurableTransactionManager.class).forEach(transactions::watch);
        for (String name : beans.getBeanNamesForType(DataSource.class, false, false)) {
            // The last batch needs the pool, so Spring must close that later.
            beans.registerDependentBean(name, BEAN);
        }
        try {
            Outbox outbox = Outbox.builder(source, properties.outboxName())
                    .adoptRows(properties.adoptsOutboxRows())
                    .start(client);
            started = new Started(source, new JdbcTemplate(source), outbox);
        } catch (SQLException | IllegalArgumentException e) {
            throw new InvalidPropertiesException("cannot use tidemark.outbox.name: " + e.getMessage());
        }
    }

    private Started started() {
        if (started == null) {
            // A bean uses the outbox while the application starts.
            beans.getBean(START_BEAN);
        }
        return Objects.requireNonNull(started);
    }

    /** Like {@link #send(ProducerRecord)}, with the codec of {@link TidemarkTemplate#send(String, String, Object)}. */
    public void send(String topic, @Nullable String key, @Nullable Object value) {
        send(codecs.encode(topic, key, value));
    }

    /** Like {@link #send(ProducerRecord)}, for {@link Topic#record}. */
    public <T> void send(Topic<T> topic, @Nullable String key, @Nullable T value) {
        send(topic.record(key, value));
    }

    /**
     * Inserts a record in this thread's transaction. It contacts no broker, and does not flush JPA's changes.
     *
     * @throws IllegalStateException unless a writable transaction is open on the outbox's database
     * @throws org.springframework.dao.DataAccessException if the insert fails
     */
    public void send(ProducerRecord record) {
        Started parts = started();
        OutboxTransactions.OpenTransaction transaction = transactions.current(parts.source);
        if (transaction == null) {
            throw new IllegalStateException("cannot send through the outbox outside a writable transaction of its"
                    + " database: topic=" + record.topic() + "; send from a @Transactional method that is not"
                    + " readOnly, and give a @TransactionalEventListener the phase BEFORE_COMMIT");
        }
        List<RecordHeader> headers = new ArrayList<>();
        traces.ofSend(record.topic(), headers).observe(() -> insert(parts, Traces.withTrace(record, headers)));
        transaction.onCommit(parts.outbox::wake);
    }

    private static void insert(Started parts, ProducerRecord record) {
        parts.jdbc.execute((Connection connection) -> {
            parts.outbox.send(connection, record);
            return true;
        });
    }

    /** Like {@link Outbox#status}. */
    public OutboxStatus status() {
        return started().outbox.status();
    }

    /** Like {@link Outbox#otherClusters}. */
    public List<OtherCluster> otherClusters() {
        return started().outbox.otherClusters();
    }

    /** Like {@link Outbox#close}. Spring calls this when the application stops. */
    @Override
    public void close() {
        Started parts = started;
        if (parts != null) {
            parts.outbox.close();
        }
    }
}
