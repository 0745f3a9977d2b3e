package io.tidemark.coordination.postgres;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;

/** Connects through the application's data source: outside its pool if possible, and otherwise by borrowing. */
final class Pool implements Connector {
    private static final int CONNECTIONS = 2;
    private static final long LONG_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

    /** A rejected login, too many connections, or unreadable settings. */
    private static final String NO_OWN_CONNECTION = "28...|08004|53300|0A000";

    /** PgBouncer and Supavisor use one state for being full and for having no server, so only the text differs. */
    private static final Pattern POOLER_IS_FULL = Pattern.compile("(?i)max.{0,6}client|no more connections");

    /** A free place in the pool would not help. */
    private static final String SERVER_DOWN = "08001|57P0.";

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
                if (mayBorrow && isUnanswered(failed)) {
                    // This may be an outage too, so it does not count as a wait for the pool.
                    return borrow();
                }
                if (!mayBorrow || !sparesOpenConnections(failed)) {
                    throw failed;
                }
            }
        }
        // The driver's own data source is no pool.
        if (!(source instanceof PGSimpleDataSource)) {
            waitingSinceNs.putIfAbsent(link, LinkThread.nowNs());
        }
        return borrow();
    }

    static boolean sparesOpenConnections(SQLException failure) {
        return SqlErrors.state(failure).matches(NO_OWN_CONNECTION)
                || POOLER_IS_FULL.matcher(String.valueOf(failure.getMessage())).find();
    }

    private Connection borrow() throws SQLException {
        Connection borrowed = source.getConnection();
        try {
            // A lazy proxy asks its pool only now.
            borrowed.unwrap(PGConnection.class);
            return borrowed;
        } catch (SQLException | RuntimeException failed) {
            borrowed.close();
            throw failed;
        }
    }

    /** A full pooler in session mode leaves the driver waiting within its login, whose timeout has no cause. */
    private static boolean isUnanswered(SQLException failure) {
        Throwable cause = failure.getCause();
        return cause == null
                ? SqlErrors.state(failure).equals("08001")
                : cause instanceof SocketTimeoutException && "Read timed out".equals(cause.getMessage());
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
