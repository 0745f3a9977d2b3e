package io.tidemark.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.OptionalProgram;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** Servers, pools and statements for the tests. */
final class Sql {
    private Sql() {}

    static LocalPostgres startServer(Path directory) {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        return new LocalPostgres(directory.resolve("postgres"), Ports.findFree())
                .create()
                .start();
    }

    static HikariDataSource pool(int port, String schema) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + port + "/tidemark?user=tidemark");
        pool.setSchema(schema);
        pool.setMinimumIdle(1);
        return pool;
    }

    /** Commits a statement, and returns its first column. */
    static List<String> run(DataSource source, String sql) {
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(true);
            return run(connection, sql);
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }

    static List<String> run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            List<String> column = new ArrayList<>();
            if (statement.execute(sql)) {
                for (ResultSet rows = statement.getResultSet(); rows.next(); ) {
                    column.add(rows.getString(1));
                }
            }
            return column;
        }
    }
}
