package io.tidemark.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs the statements of one outbox. In them, {@code :name} stands for its name, and {@code :cluster} for the
 * {@linkplain Destination cluster} of the row {@code r}. Thread-safe.
 */
final class OutboxSql {
    private final Database database;
    private final String name;
    private final String cluster;
    private final Map<String, String> constants = new ConcurrentHashMap<>();

    /** The name must contain no quote. */
    OutboxSql(Database database, String name, Duration lease) {
        this.database = database;
        this.name = "'" + name + "'";
        cluster = Destination.clusterSql(lease);
    }

    String expand(String sql) {
        return database.qualify(sql.replace(":cluster", cluster).replace(":name", name));
    }

    /** Like {@link #expand}, for a statement that is a constant. */
    private String cached(String sql) {
        return constants.computeIfAbsent(sql, this::expand);
    }

    <T> List<T> query(String sql, Database.RowReader<T> reader, Object... arguments) throws SQLException {
        return database.query(cached(sql), reader, arguments);
    }

    long number(String sql, Object... arguments) throws SQLException {
        return query(sql, row -> row.getLong(1), arguments).get(0);
    }

    void execute(String sql, Object... arguments) throws SQLException {
        database.execute(cached(sql), arguments);
    }
}
