package io.tidemark.coordination.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections as a HikariCP pool does, but outside it. Reads the pool's settings each time, because credentials
 * rotate. Uses reflection, because the application chooses the version.
 */
record Hikari(DataSource pool) {
    private static final int SETUP_TIMEOUT_MS = 10_000;

    /** Any other wrapper or subclass may route to another database, or prepare each connection. */
    private static final Set<String> TRANSPARENT = Set.of(
            "org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy",
            "org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy");

    /** Returns the pool, if the connections of a data source are known to be exactly those of that pool. */
    static Optional<Hikari> of(DataSource source) {
        try {
            String lender = source.getClass()
                    .getMethod("getConnection")
                    .getDeclaringClass()
                    .getName();
            if (TRANSPARENT.contains(lender) && get(source, "getTargetDataSource") instanceof DataSource target) {
                return of(target);
            }
            return lender.equals("com.zaxxer.hikari.HikariDataSource")
                    ? Optional.of(new Hikari(source))
                    : Optional.empty();
        } catch (NoSuchMethodException hidden) {
            return Optional.empty();
        }
    }

    Connection connect() throws SQLException {
        if (get(pool, "getHikariPoolMXBean") == null) {
            // Starts the pool.
            pool.getConnection().close();
        }
        Object running = Objects.requireNonNullElse(get(pool, "getHikariPoolMXBean"), pool);
        if (!(get(running, "getUnwrappedDataSource") instanceof DataSource driver)) {
            throw new SQLException("cannot read the settings of this HikariCP pool", "0A000");
        }
        Object login = Objects.requireNonNullElse(credentials(), pool);
        Connection connection = get(login, "getUsername") instanceof String user
                ? driver.getConnection(user, (String) get(login, "getPassword"))
                : driver.getConnection();
        try (Statement statement = connection.createStatement()) {
            int timeoutMs = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, SETUP_TIMEOUT_MS);
            if (get(pool, "getSchema") instanceof String schema) {
                connection.setSchema(schema);
            }
            // A full pooler in session mode accepts the login, and rejects or delays the first statement.
            statement.execute(get(pool, "getConnectionInitSql") instanceof String sql ? sql : "SELECT 1");
            connection.setNetworkTimeout(Runnable::run, timeoutMs);
            return connection;
        } catch (SQLException | RuntimeException failed) {
            connection.close();
            throw failed;
        }
    }

    /** Returns null if the pool calls its own {@code getUsername} and {@code getPassword}, as before version 6. */
    private @Nullable Object credentials() {
        Object provider = get(pool, "getCredentialsProvider");
        if (provider != null) {
            return get(provider, "getCredentials");
        }
        return Boolean.getBoolean("com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride")
                ? null
                : get(pool, "getCredentials");
    }

    /** Calls a getter. Returns null if there is none. */
    static @Nullable Object get(Object target, String name) {
        try {
            var getter = target.getClass().getMethod(name);
            // The application's subclass or lambda need not be public.
            getter.trySetAccessible();
            return getter.invoke(target);
        } catch (NoSuchMethodException absent) {
            return null;
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("cannot call " + name + " of the DataSource", failed);
        }
    }
}
