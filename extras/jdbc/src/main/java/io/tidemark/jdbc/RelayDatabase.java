package io.tidemark.jdbc;

import io.tidemark.log.thread.Runner;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the database that the relay reads, so that a send can reject a connection to another one. The identity is
 * the database's name and its server's system identifier, which a restart and a failover keep. Thread-safe.
 */
final class RelayDatabase {
    private static final int REPLY_WAIT_SECONDS = 5;
    private static final String MAY_ASK_SERVER =
            "SELECT has_function_privilege(to_regprocedure('pg_control_system()'), 'EXECUTE')";

    private final Database database;
    private final String expression;
    private volatile String identity;
    private @Nullable FutureTask<String> question;

    RelayDatabase(Database database) throws SQLException {
        this.database = database;
        boolean mayAskServer =
                database.query(MAY_ASK_SERVER, row -> row.getBoolean(1)).get(0);
        expression = mayAskServer
                ? "current_database() || '@' || (pg_control_system()).system_identifier"
                : "current_database()::text";
        identity = ask();
    }

    /** Returns SQL for the identity of a connection's database. */
    String expression() {
        return expression;
    }

    String identity() {
        return identity;
    }

    String identityOf(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT " + expression);
                ResultSet row = statement.executeQuery()) {
            return row.next() ? row.getString(1) : "";
        }
    }

    void onSeen(String seen) {
        identity = seen;
    }

    private String ask() throws SQLException {
        return database.query("SELECT " + expression, row -> row.getString(1)).get(0);
    }

    /**
     * Asks again, because the data source may lead to a restored database now. Another thread asks, which like the
     * relay's has none of the thread-local values by which a data source chooses a tenant.
     */
    String refresh() throws SQLException {
        try {
            String seen = question().get(REPLY_WAIT_SECONDS, TimeUnit.SECONDS);
            identity = seen;
            return seen;
        } catch (ExecutionException | TimeoutException e) {
            return identity;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("a send through the outbox was interrupted", e);
        }
    }

    private synchronized FutureTask<String> question() {
        if (question == null || question.isDone()) {
            question = new FutureTask<>(this::ask);
            new Runner("tidemark-database-check", Runner.DETACHED)
                    .newThread(question)
                    .start();
        }
        return question;
    }
}
