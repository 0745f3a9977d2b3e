package io.tidemark.coordination.postgres;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.thread.Runner;
import java.io.IOException;
import java.net.Socket;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.PGStatement;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection at a time, used by one thread. Other threads may only abort it. The methods throw the exceptions of
 * {@link SqlErrors}, and drop a connection that has failed.
 */
final class Link {
    private static final Logger LOG = LoggerFactory.getLogger(Link.class);

    private final Connector connector;
    private final ClientLoop loop;
    private final Runner aborts;
    private volatile @Nullable Connection connection;
    private volatile @Nullable Socket socket;
    private volatile String server = "";
    private volatile boolean isClosed;
    private Duration timeout;
    private String host = "";
    private boolean isDirect;
    private boolean isListening;
    private boolean hasWarned;

    /** A step that uses JDBC. */
    interface Step<T> {
        T run() throws SQLException;
    }

    /** Reads the current row of a result. */
    interface RowReader {
        void read(ResultSet row) throws SQLException;
    }

    Link(Connector connector, ClientLoop loop, CoordinationConfig config) {
        this.connector = connector;
        this.loop = loop;
        this.aborts = new Runner(config.clientName() + "-postgres-abort");
        this.timeout = config.operationTimeout();
    }

    boolean isOpen() {
        return connection != null;
    }

    /** Returns the start time of the server, which identifies it, or an empty string without a connection. */
    String server() {
        return server;
    }

    /** Sets how long a statement may take before the connection is aborted. */
    void setTimeout(Duration value) {
        timeout = value;
    }

    void connect() {
        connector.connect(this);
    }

    /** Receives the socket of a connection that is being opened. */
    void attach(Socket created) {
        socket = created;
        if (isClosed) {
            abort();
        }
    }

    /** Opens a connection, and keeps it if the server is writable. */
    void open(String name, Step<Connection> opener) {
        host = name;
        try {
            Connection opened = opener.run();
            connection = opened;
            opened.setAutoCommit(true);
            int pid = opened.unwrap(PGConnection.class).getBackendPID();
            String sql = "SELECT extract(epoch FROM pg_postmaster_start_time())::text, pg_backend_pid(),"
                    + " current_setting('transaction_read_only')::boolean, current_setting('fsync')::boolean";
            query(sql, List.of(), row -> inspect(row, pid));
            if (socket != null) {
                // The timeout of the login ends here.
                opened.setNetworkTimeout(Runnable::run, 0);
            }
        } catch (SQLException | RuntimeException failed) {
            if (failed instanceof ConnectionLostException) {
                // The connection is read-only. A pool would lend it again at once.
                abort(Runnable::run);
            }
            release();
            throw failed instanceof CoordinationException known ? known : SqlErrors.ofLogin(name, failed);
        }
    }

    private void inspect(ResultSet row, int pid) throws SQLException {
        if (row.getBoolean(3)) {
            throw new ConnectionLostException("PostgreSQL is read-only: server=" + host
                    + "; promote a standby, or give the address of the primary");
        }
        server = row.getString(1);
        // A connection pooler reports a process id of its own.
        isDirect = row.getInt(2) == pid;
        if (!row.getBoolean(4) && !hasWarned) {
            hasWarned = true;
            LOG.warn("PostgreSQL runs with fsync=off, so a power failure can corrupt the metadata: server={}", host);
        }
    }

    /** Runs a statement as a transaction of its own. */
    void query(String sql, List<?> parameters, RowReader reader) {
        run(() -> {
            try (PreparedStatement statement = current().prepareStatement(sql)) {
                // A pooler in transaction mode loses the statements that are prepared on the server.
                statement.unwrap(PGStatement.class).setPrepareThreshold(0);
                for (int i = 0; i < parameters.size(); i++) {
                    statement.setObject(i + 1, parameters.get(i));
                }
                boolean hasRows = statement.execute();
                requireReplicated(statement.getWarnings());
                if (hasRows) {
                    try (ResultSet rows = statement.getResultSet()) {
                        while (rows.next()) {
                            reader.read(rows);
                        }
                    }
                }
                return hasRows;
            }
        });
    }

    /** If a timeout or an operator cancels the wait for a synchronous standby, the commit succeeds with a warning. */
    private void requireReplicated(@Nullable SQLWarning first) {
        for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
            ServerErrorMessage message = warning instanceof PSQLWarning known ? known.getServerErrorMessage() : null;
            if (message != null && "SyncRepWaitForLSN".equals(message.getRoutine())) {
                connector.suspect();
                release();
                throw new OutcomeUnknownException(
                        "no synchronous standby has confirmed a commit: server=" + host + "; start a standby");
            }
        }
    }

    /**
     * Subscribes to notifications, and returns whether that is possible. Behind a pooler, the subscription would stay
     * on a connection that other programs use later.
     */
    boolean listen() {
        if (isDirect && !isListening) {
            query("LISTEN tidemark", List.of(), row -> {});
            isListening = true;
        }
        return isListening;
    }

    /** Waits for notifications, and returns their payloads. */
    List<String> notifications(int waitMs) {
        PGNotification[] found = run(() -> current().unwrap(PGConnection.class).getNotifications(waitMs));
        return Stream.of(found).map(PGNotification::getParameter).toList();
    }

    private Connection current() throws SQLException {
        Connection open = connection;
        if (open == null || isClosed) {
            throw new SQLException("the connection is closed");
        }
        return open;
    }

    private <T> T run(Step<T> step) {
        // A socket timeout would not end a blocked write, and would change a connection of the application.
        AtomicBoolean isLate = new AtomicBoolean();
        ClientLoop.Timer timer = loop.schedule(timeout, () -> {
            isLate.set(true);
            abort();
        });
        try {
            return step.run();
        } catch (SQLException error) {
            CoordinationException failure = isLate.get()
                    ? new OutcomeUnknownException("no reply from PostgreSQL: server=" + host + ", waited=" + timeout
                            + "; check the server and its synchronous standbys")
                    : SqlErrors.ofStatement(host, error);
            if (failure instanceof OutcomeUnknownException
                    || SqlErrors.state(error).equals(SqlErrors.READ_ONLY)) {
                if (isLate.get()) {
                    connector.suspect();
                }
                discard();
            }
            throw failure;
        } finally {
            timer.cancel();
        }
    }

    /** Drops the connection, so that no pool lends it again. */
    void discard() {
        abort(Runnable::run);
        isListening = false;
        release();
    }

    /** Closes the connection, or returns it to its pool. */
    void release() {
        if (isListening && socket == null) {
            isListening = false;
            query("UNLISTEN tidemark", List.of(), row -> {});
            notifications(-1);
        }
        Connection open = connection;
        connection = null;
        server = "";
        isListening = false;
        try {
            if (open != null) {
                open.close();
            }
        } catch (SQLException broken) {
            LOG.debug("Cannot close a connection to PostgreSQL: sqlState={}", broken.getSQLState());
        }
        abort();
        socket = null;
    }

    /** Makes the statement in flight fail, or the next one. Does not block. */
    void abort() {
        // Closing a TLS socket can wait for a blocked write.
        abort(task -> aborts.newThread(task).start());
    }

    private void abort(Executor executor) {
        Socket own = socket;
        Connection open = connection;
        try {
            if (own != null) {
                own.close();
            } else if (open != null) {
                open.abort(executor);
            }
        } catch (IOException | SQLException broken) {
            LOG.debug("Cannot abort a connection to PostgreSQL: error={}", broken.getClass());
        }
    }

    /** Aborts this and every later connection. */
    void close() {
        isClosed = true;
        abort();
    }
}
