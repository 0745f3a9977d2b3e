package io.tidemark.spring;

import io.tidemark.client.Client;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.Topic;
import io.tidemark.jdbc.Outbox;
import io.tidemark.jdbc.OutboxStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Sends records that are published if, and only if, the current database transaction commits. It encodes and traces
 * them as {@link TidemarkTemplate} does. The bean exists if {@code tidemark.outbox.name} is set. Thread-safe.
 *
 * @see Outbox
 */
public final class TidemarkOutbox implements AutoCloseable {
    private final DataSource source;
    private final JdbcTemplate jdbc;
    private final Codecs codecs;
    private final Traces traces;
    private final Outbox outbox;

    /**
     * The writable transactions, by Spring's holder of their connection. Spring's own flags also report a transaction
     * that has committed, or that belongs to another database. A row that is inserted then may never be committed.
     */
    private final Map<Object, OpenTransaction> transactions = new ConcurrentHashMap<>();

    TidemarkOutbox(String name, Client client, ConfigurableListableBeanFactory beans, Traces traces) {
        this.source = ApplicationDatabase.of(beans).source();
        this.jdbc = new JdbcTemplate(source);
        this.codecs = new Codecs(beans, beans.getBeanClassLoader());
        this.traces = traces;
        for (ConfigurableTransactionManager manager : beans.getBeanProvider(ConfigurableTransactionManager.class)) {
            if (source.equals(ApplicationDatabase.sourceOf(manager))) {
                // A copy, because other threads may already run transactions.
                List<TransactionExecutionListener> listeners =
                        new ArrayList<>(manager.getTransactionExecutionListeners());
                listeners.add(new BeginListener());
                manager.setTransactionExecutionListeners(listeners);
            }
        }
        try {
            this.outbox = Outbox.builder(source, name).start(client);
        } catch (SQLException | IllegalArgumentException e) {
            throw new InvalidPropertiesException("cannot use tidemark.outbox.name: " + e.getMessage());
        }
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
        Object holder = TransactionSynchronizationManager.getResource(source);
        OpenTransaction transaction = holder == null ? null : transactions.get(holder);
        if (transaction == null) {
            throw new IllegalStateException("cannot send through the outbox outside a writable transaction of its"
                    + " database: topic=" + record.topic() + "; send from a @Transactional method that is not"
                    + " readOnly, and give a @TransactionalEventListener the phase BEFORE_COMMIT");
        }
        List<RecordHeader> headers = new ArrayList<>();
        traces.ofSend(record.topic(), headers).observe(() -> insert(Traces.withTrace(record, headers)));
        transaction.hasSent = true;
    }

    private void insert(ProducerRecord record) {
        jdbc.execute((Connection connection) -> {
            outbox.send(connection, record);
            return true;
        });
    }

    /** Like {@link Outbox#status}. */
    public OutboxStatus status() {
        return outbox.status();
    }

    /** Like {@link Outbox#close}. Spring calls this when the application stops. */
    @Override
    public void close() {
        outbox.close();
    }

    /** Records the transactions of one manager. */
    private final class BeginListener implements TransactionExecutionListener {
        @Override
        public void afterBegin(TransactionExecution begun, @Nullable Throwable failure) {
            Object holder = TransactionSynchronizationManager.getResource(source);
            boolean isWritable = failure == null && begun.isNewTransaction() && !begun.isReadOnly();
            if (isWritable && holder != null && TransactionSynchronizationManager.isSynchronizationActive()) {
                OpenTransaction transaction = new OpenTransaction(holder);
                TransactionSynchronizationManager.registerSynchronization(transaction);
                transactions.put(holder, transaction);
            }
        }
    }

    /** Ends before the application's callbacks run. Owned by the transaction's thread. */
    private final class OpenTransaction implements TransactionSynchronization {
        private final Object holder;
        private boolean hasSent;

        OpenTransaction(Object holder) {
            this.holder = holder;
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void afterCommit() {
            transactions.remove(holder);
            if (hasSent) {
                outbox.wake();
            }
        }

        @Override
        public void afterCompletion(int status) {
            transactions.remove(holder);
        }
    }
}
