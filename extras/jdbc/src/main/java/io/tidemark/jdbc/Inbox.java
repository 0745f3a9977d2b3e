package io.tidemark.jdbc;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.OutboxId;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.jdbc.internal.Outages;
import io.tidemark.log.thread.Runner;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a listener's writes to PostgreSQL take effect once for each record. One inbox serves any number of groups.
 * Thread-safe.
 *
 * <pre>{@code
 * Inbox inbox = Inbox.open(dataSource);
 * Listener billing = inbox.start(client.listen(orders, "billing"), (connection, message) -> bill(connection, message));
 * }</pre>
 *
 * <p>The handler's transaction also inserts the group with the record's {@link OutboxId}, or else with its {@linkplain
 * DeadLetter.Origin origin} and a checksum. From then on, the group skips the record and its copies. If the transaction
 * has {@code synchronous_commit = off}, it gets {@code local}.
 */
public final class Inbox implements AutoCloseable {
    static final int RETENTION_DAYS_MAX = 36_500;

    private static final Logger LOG = LoggerFactory.getLogger(Inbox.class);
    private static final int EXPIRED_ROWS_MAX = 5000;
    private static final Pattern OUTAGE_STATES = Pattern.compile(Outages.STATES);

    private static final String EXPIRE = """
            DELETE FROM tidemark_inbox WHERE ctid = ANY (ARRAY(
                SELECT ctid FROM tidemark_inbox WHERE expires_at < now() ORDER BY expires_at LIMIT ?))
            RETURNING 1""";

    /**
     * Handles a message in a database transaction.
     *
     * @param <T> the type of values
     */
    @FunctionalInterface
    public interface Handler<T> {
        /**
         * Writes on the connection, without committing or closing it. Send through an {@link Outbox}, because {@link
         * Message#send} is rejected.
         *
         * @throws Exception to roll back, and fail this attempt
         */
        void handle(Connection connection, Message<T> message) throws Exception;
    }

    /**
     * Handles the new messages of a batch in one database transaction.
     *
     * @param <T> the type of values
     */
    @FunctionalInterface
    public interface BatchHandler<T> {
        /**
         * Like {@link Handler#handle}, for one or more messages of one partition.
         *
         * @throws Exception to roll back, and fail the whole batch
         */
        void handle(Connection connection, List<Message<T>> messages) throws Exception;
    }

    private final DataSource source;
    private final Database database;
    private final InboxTable table;
    private final Outages outages;
    private final Thread expiry;
    private final Semaphore wakes = new Semaphore(0);

    /** The latest listener of each group and topic. */
    private final Map<List<String>, Listener> followed = new ConcurrentHashMap<>();

    private volatile boolean isClosed;

    private Inbox(DataSource source, @Nullable Duration retention) throws SQLException {
        this.source = source;
        database = new Database(source, "tidemark_inbox");
        table = new InboxTable(database, Objects.requireNonNullElse(retention, InboxSweep.UNTIL_SWEPT));
        outages = new Outages(() -> List.of(source));
        Runner runner = new Runner("tidemark-inbox", Runner.DETACHED);
        Runnable step = retention == null ? this::sweep : this::expire;
        expiry = runner.newThread(() -> {
            while (!isClosed) {
                runner.attempt(step);
            }
        });
        expiry.start();
    }

    /**
     * Opens an inbox that remembers a record for as long as the cluster can deliver it again, and for at least 14 days.
     * It creates the tables if they are missing. If the topic of a listener deletes records, a thread reads {@linkplain
     * Listener#forEachDeliverable those that remain} once a week, and deletes the rows of the others.
     *
     * @throws SQLException if the database is unreachable or not PostgreSQL, or denies the tables
     */
    public static Inbox open(DataSource source) throws SQLException {
        return new Inbox(source, null);
    }

    /**
     * Opens an inbox that forgets a record after a fixed time, and would then apply it again. It creates the tables if
     * they are missing, and starts a thread that deletes expired rows once a minute.
     *
     * @param retention how long the records that this inbox applies are remembered: 1 ms to 36,500 days
     * @throws SQLException if the database is unreachable or not PostgreSQL, or denies the tables
     */
    public static Inbox open(DataSource source, Duration retention) throws SQLException {
        if (retention.toDays() > RETENTION_DAYS_MAX || retention.toMillis() < 1) {
            throw new IllegalArgumentException("the inbox's retention must be 1 ms to 36,500 days: " + retention);
        }
        return new Inbox(source, retention);
    }

    /** Starts a listener that handles each new record in a transaction. An outage of the database uses no attempts. */
    public <T> Listener start(Listener.Builder<T> listener, Handler<T> handler) {
        BatchHandler<T> single = (connection, messages) -> handler.handle(connection, messages.get(0));
        return follow(listener.temporaryIf(this::isOutage).start(message -> apply(List.of(message), single)));
    }

    /** Like {@link #start}, with one transaction for each {@linkplain Listener.Builder#startBatches batch}. */
    public <T> Listener startBatches(Listener.Builder<T> listener, int sizeMax, BatchHandler<T> handler) {
        return follow(listener.temporaryIf(this::isOutage).startBatches(sizeMax, messages -> apply(messages, handler)));
    }

    /**
     * Lets the inbox delete the rows of a listener whose handler calls {@link #add} itself, once their records are
     * gone. {@link #start} and {@link #startBatches} do this already.
     *
     * @return the listener
     */
    public Listener follow(Listener listener) {
        followed.put(List.of(listener.status().group(), listener.status().topic()), listener);
        wakes.release();
        return listener;
    }

    private <T> void apply(List<Message<T>> messages, BatchHandler<T> handler) throws Exception {
        try (Connection connection = connect();
                Transaction transaction = new Transaction(connection)) {
            String group = messages.get(0).group();
            boolean[] isNew = addAll(
                    connection, group, messages.stream().map(Message::record).toList());
            List<Message<T>> added = IntStream.range(0, isNew.length)
                    .filter(index -> isNew[index])
                    .mapToObj(index -> withoutSends(messages.get(index)))
                    .toList();
            if (!added.isEmpty()) {
                handler.handle(connection, added);
                verify(connection, group, added.get(0).record());
            }
            transaction.commit();
        }
    }

    private Connection connect() throws SQLException {
        try {
            return source.getConnection();
        } catch (SQLException e) {
            throw new SQLRecoverableException("the inbox has no connection: " + e.getMessage(), e.getSQLState(), e);
        }
    }

    private boolean isOutage(Throwable error) {
        if (error instanceof SQLRecoverableException) {
            return true;
        }
        String state = error instanceof SQLException sql ? String.valueOf(sql.getSQLState()) : "";
        if (state.equals(Outages.READ_ONLY)) {
            return outages.explainsReadOnlyError();
        }
        // One slow statement can exceed the socket's timeout. In an outage, the next attempt fails before the handler.
        return OUTAGE_STATES.matcher(state).matches() && !(error.getCause() instanceof SocketTimeoutException);
    }

    /**
     * Marks a record as applied, in a transaction that the caller manages. Call {@link #verify} before the commit.
     *
     * @return false if the group has applied the record already, so that the caller must skip it
     * @throws SQLRecoverableException if the insert fails, which is never the record's fault
     * @throws IllegalStateException if the connection commits automatically
     */
    public boolean add(Connection connection, String group, ConsumedRecord record) throws SQLException {
        return addAll(connection, group, List.of(record))[0];
    }

    /**
     * Like {@link #add} for each record in turn, with one round trip. Records with an id take up to five
     * in a serializable transaction. Before the commit, call {@link #verify} for any one of the new records.
     *
     * @return for each record, whether it is new. If the list has a record twice, the second is not new
     * @throws SQLRecoverableException if the insert fails, which is never a record's fault
     * @throws IllegalStateException if the connection commits automatically
     */
    public boolean[] addAll(Connection connection, String group, List<ConsumedRecord> records) throws SQLException {
        Transaction.require(connection, "use the inbox");
        try {
            return table.add(connection, group, records);
        } catch (SQLException e) {
            String advice = "57014".equals(e.getSQLState())
                    ? "; if a frozen instance has this record in an open transaction, stop it or end its session"
                    : "";
            throw new SQLRecoverableException(
                    "cannot write to the inbox: " + e.getMessage() + advice, e.getSQLState(), e);
        }
    }

    /**
     * Checks that the transaction of {@link #add} can still commit. After an SQL error that the handler has caught,
     * PostgreSQL turns the commit into a rollback, and the driver reports success.
     *
     * @throws SQLException if the transaction has failed or was rolled back. Nothing that followed a rollback is kept
     */
    public void verify(Connection connection, String group, ConsumedRecord record) throws SQLException {
        if (!table.confirm(connection, group, record)) {
            throw new SQLException("the handler has rolled back the inbox's transaction; throw instead", "25000");
        }
    }

    /** Returns a message that rejects {@link Message#send}, whose records a skipped redelivery would lose. */
    public static <T> Message<T> withoutSends(Message<T> message) {
        return new Received<>(message.value(), message.record(), message.attempt(), message.group(), false);
    }

    private record Received<T>(
            @Nullable T value, ConsumedRecord record, int attempt, String group, boolean isTransactional)
            implements Message<T> {
        @Override
        public void send(ProducerRecord output) {
            throw new IllegalStateException(
                    "with an inbox, a crash could lose this record; send it through the outbox");
        }
    }

    private void sweep() {
        followed.forEach((names, listener) -> {
            try {
                new InboxSweep(database, listener, () -> isClosed).runIfDue();
            } catch (ClientClosedException closed) {
                followed.remove(names, listener);
            } catch (UnknownTopicException missing) {
                // A restore may bring its records back.
            } catch (SQLException | RuntimeException e) {
                if (!isClosed) {
                    LOG.warn(
                            "cannot delete the inbox's rows of records that are gone, and tries again in an hour:"
                                    + " topic={}, cause={}",
                            listener.status().topic(),
                            e.toString());
                }
            }
        });
        pause(Duration.ofHours(1));
    }

    private void expire() {
        int deleted = 0;
        try {
            deleted = database.query(database.qualify(EXPIRE), row -> true, EXPIRED_ROWS_MAX)
                    .size();
        } catch (SQLException | RuntimeException e) {
            LOG.warn("cannot delete the inbox's expired rows, and tries again in a minute: {}", e.toString());
        }
        if (deleted < EXPIRED_ROWS_MAX) {
            pause(Duration.ofMinutes(1));
        }
    }

    /** A call of the client can use up the thread's permit, so a semaphore keeps the wakes. */
    private void pause(Duration time) {
        try {
            if (wakes.tryAcquire(time.toNanos(), TimeUnit.NANOSECONDS)) {
                wakes.drainPermits();
            }
        } catch (InterruptedException e) {
            // Only a close ends the thread.
        }
    }

    /** Stops deleting rows. The listeners continue until they are closed. Idempotent. */
    @Override
    public void close() {
        isClosed = true;
        wakes.release();
        database.stop(expiry);
    }
}
