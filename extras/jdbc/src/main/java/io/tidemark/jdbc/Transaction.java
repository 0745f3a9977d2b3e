package io.tidemark.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/** A transaction on a borrowed connection. Closing it rolls back what is not committed, and restores the settings. */
final class Transaction implements AutoCloseable {
    private final Connection connection;
    private final boolean wasAutoCommit;
    private final int formerTimeoutMs;

    Transaction(Connection connection) throws SQLException {
        this.connection = connection;
        wasAutoCommit = connection.getAutoCommit();
        formerTimeoutMs = connection.getNetworkTimeout();
        if (!wasAutoCommit) {
            // The pool's own statements, such as one that sets the schema, may have begun a transaction.
            connection.commit();
        }
        connection.setAutoCommit(false);
    }

    static void require(Connection connection, String action) throws SQLException {
        if (connection.getAutoCommit()) {
            throw new IllegalStateException("cannot " + action + " outside a database transaction;"
                    + " call setAutoCommit(false) first, and commit after your own writes");
        }
    }

    void limitWaits(int timeoutMs) throws SQLException {
        connection.setNetworkTimeout(Runnable::run, timeoutMs);
    }

    void commit() throws SQLException {
        connection.commit();
    }

    @Override
    public void close() throws SQLException {
        connection.rollback();
        connection.setAutoCommit(wasAutoCommit);
        limitWaits(formerTimeoutMs);
    }
}
