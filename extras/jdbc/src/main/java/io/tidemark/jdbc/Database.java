package io.tidemark.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs statements on the tables of this module, and leaves no state in a connection. Thread-safe. */
final class Database {
    /**
     * A condition that is always true, and makes its transaction's commit wait for the server's own disk. Otherwise a
     * crash could undo a commit that others have seen. Any other value than off waits for that disk already.
     */
    static final String DURABLE = "CASE current_setting('synchronous_commit')"
            + " WHEN 'off' THEN set_config('synchronous_commit', 'local', true) IS NOT NULL ELSE true END";

    private static final Logger LOG = LoggerFactory.getLogger(Database.class);
    private static final String SCRIPT = "postgresql.sql";
    private static final int NETWORK_TIMEOUT_MS = 15_000;
    private static final long STOP_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

    /**
     * A serializable read could fail the application's transactions. The statistics of a queue are always stale, and a
     * plan that was made for an empty table would scan a whole backlog for each batch.
     */
    private static final String SETTINGS = """
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = '10s';
            SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL jit = off;
            """;

    private static final String COMMIT = "; SELECT " + DURABLE + "; COMMIT";

    /** Converts the current row of a result. */
    interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private final DataSource source;
    /** Quoted. It is fixed at the start, because a transaction may change its search path. */
    private final String schema;

    private final Map<Thread, Connection> inUse = new ConcurrentHashMap<>();

    /** Finds a table on the search path, and runs the script if it is missing. */
    Database(DataSource source, String table) throws SQLException {
        this.source = source;
        try (Connection connection = source.getConnection()) {
            String product = connection.getMetaData().getDatabaseProductName();
            if (!product.equals("PostgreSQL")) {
                throw new SQLFeatureNotSupportedException(
                        "the outbox and the inbox need PostgreSQL: database=" + product);
            }
        }
        String find = "SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass(?)";
        if (query(find, row -> true, table).isEmpty()) {
            createTables(table);
        }
        schema = query(find, row -> row.getString(1), table).get(0);
    }

    private void createTables(String missing) throws SQLException {
        String find = "SELECT relnamespace::regnamespace::text FROM pg_class WHERE relname = ?::name LIMIT 10";
        List<String> others = query(find, row -> row.getString(1), missing);
        String toOthers = "if your migration has created it in one of " + others
                + ", put that schema on the search path, as with currentSchema in the JDBC URL";
        try (InputStream script = Objects.requireNonNull(Database.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            // IF NOT EXISTS alone fails if two instances start at once.
            execute("SELECT pg_advisory_xact_lock(hashtext('tidemark_outbox'));"
                    + new String(script.readAllBytes(), UTF_8));
        } catch (IOException | SQLException e) {
            throw new SQLException(
                    "cannot create a table that is not on the search path: table=" + missing + ", cause="
                            + e.getMessage() + "; " + (others.isEmpty() ? "" : toOthers + ". Otherwise ")
                            + "grant CREATE on the schema, or run io/tidemark/jdbc/" + SCRIPT
                            + " from tidemark-jdbc.jar",
                    e);
        }
        if (!others.isEmpty()) {
            LOG.warn("created a table that also exists outside the search path: table={}; {}", missing, toOthers);
        }
    }

    /** Adds the schema to the tables of a statement. */
    String qualify(String sql) {
        return sql.replace(" tidemark_", " " + schema + ".tidemark_");
    }

    void execute(String sql, Object... arguments) throws SQLException {
        query(sql, row -> true, arguments);
    }

    /** Runs a transaction. Its commit is in the same request, so a process that freezes keeps no row locked. */
    <T> List<T> query(String sql, RowReader<T> reader, Object... arguments) throws SQLException {
        try (Connection connection = source.getConnection();
                Transaction transaction = new Transaction(connection);
                PreparedStatement statement = prepare(connection, SETTINGS + sql + COMMIT, arguments)) {
            inUse.put(Thread.currentThread(), connection);
            transaction.limitWaits(NETWORK_TIMEOUT_MS);
            // A cursor would not survive the commit.
            statement.setFetchSize(0);
            boolean hasRows = statement.execute();
            while (!hasRows && statement.getUpdateCount() != -1) {
                hasRows = statement.getMoreResults();
            }
            List<T> rows = new ArrayList<>();
            try (ResultSet result = statement.getResultSet()) {
                while (hasRows && result.next()) {
                    rows.add(reader.read(result));
                }
            }
            return rows;
        } finally {
            inUse.remove(Thread.currentThread());
        }
    }

    static PreparedStatement prepare(Connection connection, String sql, @Nullable Object... arguments)
            throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        for (int i = 0; i < arguments.length; i++) {
            statement.setObject(i + 1, arguments[i]);
        }
        return statement;
    }

    /** Gives the threads that run the queries time to end, and then breaks their waits. */
    void stop(Thread... threads) {
        boolean isInterrupted = Thread.interrupted();
        for (int round = 0; round < 10; round++) {
            long endNs = System.nanoTime() + (round == 0 ? STOP_WAIT_NS : STOP_WAIT_NS / 8);
            if (round > 0) {
                Stream.of(threads).forEach(this::abort);
            }
            try {
                for (Thread thread : threads) {
                    TimeUnit.NANOSECONDS.timedJoin(thread, endNs - System.nanoTime());
                }
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void abort(Thread thread) {
        thread.interrupt();
        Connection connection = inUse.get(thread);
        try {
            if (connection != null) {
                connection.abort(Runnable::run);
            }
        } catch (SQLException closed) {
            // The query has just ended.
        }
    }
}
