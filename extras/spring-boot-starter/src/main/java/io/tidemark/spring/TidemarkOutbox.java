package io.tidemark.spring;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.Topic;
import io.tidemark.jdbc.OtherCluster;
import io.tidemark.jdbc.Outbox;
import io.tidemark.jdbc.OutboxStatus;
import io.tidemark.spring.ManagedOutbox.Started;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends records that are published if, and only if, the current database transaction commits. It encodes and traces
 * them as {@link TidemarkTemplate} does. The bean exists if {@code tidemark.outbox.name} is set. Thread-safe.
 *
 * @see Outbox
 */
public final class TidemarkOutbox implements AutoCloseable {
    static final String BEAN = BeanNames.PREFIX + "tidemarkOutbox";
    static final String START_BEAN = BeanNames.PREFIX + "tidemarkOutboxStart";

    private final ManagedOutbox managed;
    private final Codecs codecs;
    private final Traces traces;
    private final OutboxTransactions transactions;

    TidemarkOutbox(ManagedOutbox managed, Codecs codecs, Traces traces, OutboxTransactions transactions) {
        this.managed = managed;
        this.codecs = codecs;
        this.traces = traces;
        this.transactions = transactions;
    }

    /** Like {@link #send(ProducerRecord)}, with the codec of {@link TidemarkTemplate#send(String, String, Object)}. */
    public void send(String topic, @Nullable String key, @Nullable Object value) {
        send(managed.withBeans(() -> codecs.topicFor(topic, value)), key, value);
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
        Started parts = managed.started();
        OutboxTransactions.OpenTransaction transaction = transactions.current(parts.source());
        if (transaction == null) {
            throw new IllegalStateException("cannot send through the outbox outside a writable transaction of its"
                    + " database: topic=" + record.topic() + "; send from a @Transactional method that is not"
                    + " readOnly, and give a @TransactionalEventListener the phase BEFORE_COMMIT");
        }
        List<RecordHeader> headers = new ArrayList<>();
        traces.ofSend(record.topic(), headers).observe(() -> insert(parts, Traces.withTrace(record, headers)));
        transaction.onCommit(parts.outbox()::wake);
    }

    private static void insert(Started parts, ProducerRecord record) {
        parts.jdbc().execute((Connection connection) -> {
            parts.outbox().send(connection, record);
            return true;
        });
    }

    /** Like {@link Outbox#status}. */
    public OutboxStatus status() {
        return managed.status();
    }

    /** Like {@link Outbox#otherClusters}. */
    public List<OtherCluster> otherClusters() {
        return managed.otherClusters();
    }

    /** Like {@link Outbox#close}. Spring calls this when the application stops. */
    @Override
    public void close() {
        Outbox outbox = managed.outbox();
        if (outbox != null) {
            outbox.close();
        }
    }
}
