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
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Runs statements on the tables of this module, and leaves no state in a connection. Thread-safe. */
final class Database {
    private static final String SCRIPT = "postgresql.sql";
    private static final int NETWORK_TIMEOUT_MS = 15_000;
    private static final int STOP_WAIT_MS = 2000;

    /**
     * A serializable read could fail the application's transactions. The statistics of a queue are always stale, and a
     * plan that was made for an empty table would scan a whole backlog for each batch.
     */
    private static final String SETTINGS = """
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = '10s';
            SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL jit = off;
            """;

    /** Converts the current row of a result. */
    interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private final DataSource source;
    /** Quoted. It is fixed at the start, because a transaction may change its search path. */
    private final String schema;

    private volatile @Nullable Connection inUse;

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
        try (InputStream script = Objects.requireNonNull(Database.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            // IF NOT EXISTS alone fails if two instances start at once.
            execute("SELECT pg_advisory_xact_lock(hashtext('tidemark_outbox'));"
                    + new String(script.readAllBytes(), UTF_8));
        } catch (IOException | SQLException e) {
            throw new SQLException(
                    "cannot create a missing table: table=" + missing + ", cause=" + e.getMessage()
                            + "; grant CREATE on the schema, or run io/tidemark/jdbc/" + SCRIPT
                            + " from tidemark-jdbc.jar",
                    e);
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
                PreparedStatement statement = prepare(connection, SETTINGS + sql + "; COMMIT", arguments)) {
            inUse = connection;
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
            inUse = null;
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

    /** Gives the thread that runs the queries time to end, and then breaks its waits. */
    void stop(Thread thread) {
        boolean isInterrupted = Thread.interrupted();
        for (int round = 0; round < 10 && thread.isAlive(); round++) {
            try {
                if (round > 0) {
                    thread.interrupt();
                    abort();
                }
                thread.join(round == 0 ? STOP_WAIT_MS : STOP_WAIT_MS / 8);
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void abort() {
        Connection connection = inUse;
        try {
            if (connection != null) {
                connection.abort(Runnable::run);
            }
        } catch (SQLException closed) {
            // The query has just ended.
        }
    }
}
