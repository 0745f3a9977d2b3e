package io.tidemark.coordination.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Connects through the application's data source: outside its pool if possible, and otherwise by borrowing. */
final class Pool implements Connector {
    private static final int CONNECTIONS = 2;
    private static final long LONG_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

    /** A rejected login, too many connections, or unreadable settings. The pool's open connections still work. */
    private static final String NO_OWN_CONNECTION = "28...|08004|53300|0A000";

    /** A free place in the pool would not help. */
    private static final String SERVER_DOWN = "08001|57P03";

    private final DataSource source;
    private final Optional<Hikari> hikari;
    private final boolean mayBorrow;

    /** Spans attempts, because a pool may have a short timeout. */
    private final Map<Link, Long> waitingSinceNs = new ConcurrentHashMap<>();

    Pool(DataSource source) {
        this.source = source;
        hikari = Hikari.of(source);
        int size = maximumSize(hikari.map(Hikari::pool).orElse(source));
        mayBorrow = size <= 0 || size > CONNECTIONS;
        if (!mayBorrow && hikari.isEmpty()) {
            throw new IllegalArgumentException("the connection pool is too small: maximumPoolSize=" + size
                    + "; Tidemark keeps " + CONNECTIONS + " connections, so raise it by that number");
        }
    }

    /** JDBC has no method for this. The name is that of HikariCP. */
    private static int maximumSize(DataSource source) {
        try {
            return source.getClass().getMethod("getMaximumPoolSize").invoke(source) instanceof Integer size ? size : 0;
        } catch (ReflectiveOperationException otherPool) {
            return 0;
        }
    }

    @Override
    public void connect(Link link) {
        link.open(servers(), () -> {
            try {
                Connection connection = open(link);
                waitingSinceNs.remove(link);
                return connection;
            } catch (SQLException failed) {
                if (SqlErrors.state(failed).matches(SERVER_DOWN)) {
                    waitingSinceNs.remove(link);
                }
                throw failed;
            }
        });
    }

    private Connection open(Link link) throws SQLException {
        if (hikari.isPresent()) {
            try {
                return hikari.get().connect();
            } catch (SQLException failed) {
                if (!mayBorrow || !SqlErrors.state(failed).matches(NO_OWN_CONNECTION)) {
                    throw failed;
                }
            }
        }
        // The driver's own data source is no pool.
        if (!(source instanceof PGSimpleDataSource)) {
            waitingSinceNs.putIfAbsent(link, LinkThread.nowNs());
        }
        return source.getConnection();
    }

    @Override
    public boolean waitsForPool() {
        return !waitingSinceNs.isEmpty()
                && waitingSinceNs.values().stream().anyMatch(sinceNs -> LinkThread.nowNs() - sinceNs > LONG_WAIT_NS);
    }

    /** Omits {@code toString}, which may contain a password. */
    @Override
    public String servers() {
        return source.getClass().getSimpleName();
    }
}
