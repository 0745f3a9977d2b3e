package io.tidemark.jdbc.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * Tells an outage of a database from an error that one record can cause. The compiler copies the constants, so their
 * users need neither this module nor {@code java.sql}. Thread-safe.
 */
public final class Outages {
    /** The SQL states of a lost connection, a full disk, too many connections, and a shutdown. A regular expression. */
    public static final String STATES = "08(?!P01)...|53[013]00|57P0.";

    /** The state of a write to a read-only server, and also of one in a read-only transaction. */
    public static final String READ_ONLY = "25006";

    private static final int REPLY_WAIT_SECONDS = 10;

    /** Twice the longest pause of a listener in an outage. */
    private static final long RECENT_NS = TimeUnit.SECONDS.toNanos(10);

    private final Supplier<List<DataSource>> sources;
    private volatile long rejectedNs = System.nanoTime() - RECENT_NS;

    public Outages(Supplier<List<DataSource>> sources) {
        this.sources = sources;
    }

    /**
     * Returns whether an error with the state {@link #READ_ONLY} may come from a database that takes no writes. It asks
     * those that run PostgreSQL, unless their pool is meant only for reads. Without a reply, it assumes an outage.
     */
    public boolean explainsReadOnlyError() {
        boolean hasAsked = false;
        try {
            for (DataSource source : sources.get()) {
                try (Connection connection = source.getConnection()) {
                    if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")
                            && !connection.isReadOnly()) {
                        hasAsked = true;
                        requireWritable(connection);
                    }
                }
            }
        } catch (SQLException | RuntimeException e) {
            rejectedNs = System.nanoTime();
        }
        // An outage can end between the error and the question.
        return !hasAsked || System.nanoTime() - rejectedNs < RECENT_NS;
    }

    private static void requireWritable(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(REPLY_WAIT_SECONDS);
            try (ResultSet reply = statement.executeQuery("SHOW transaction_read_only")) {
                if (!reply.next() || !reply.getString(1).equals("off")) {
                    throw new SQLException("the database takes no writes", READ_ONLY);
                }
            }
        } finally {
            if (!connection.getAutoCommit()) {
                connection.rollback();
            }
        }
    }
}
