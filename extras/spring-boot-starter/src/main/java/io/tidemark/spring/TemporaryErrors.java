package io.tidemark.spring;

import io.tidemark.client.TidemarkException;
import io.tidemark.jdbc.internal.Outages;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The lists of errors that are temporary for every listener method, unless the application says otherwise.
 *
 * <p>The application may lack any of these libraries, and the module {@code java.sql}. So a pattern matches the start
 * of the text "TYPE: MESSAGE", for the error's type or a supertype.
 */
enum TemporaryErrors implements Predicate<Throwable> {
    /** A data store cannot be reached, or cannot take any write. */
    OUTAGES,
    /** Errors that may pass. One record can cause some of them. */
    TRANSIENT,
    NONE;

    /** Also ends a cycle of causes. */
    private static final int CAUSES_MAX = 32;

    private static final Pattern SQL = anyOf("java.sql.SQLException:");

    /** The store has not received the request, or has rejected it unread. */
    private static final Pattern UNAVAILABLE = anyOf(
            "com.mongodb.Mongo(SocketOpen|NotPrimary|NodeIsRecovering|ConnectionPoolCleared)Exception:",
            "com.mongodb.MongoTimeoutException: Timed out .*while waiting for a (server|connection)",
            "io.lettuce.core.Redis(ConnectionException:|Exception: Currently not connected)",
            "(io.lettuce|redis.clients)\\S+: (CLUSTERDOWN|LOADING|MASTERDOWN|MISCONF|NOREPLICAS|OOM|READONLY) ",
            "redis.clients\\S+: (Failed to connect|Could not get a resource)",
            "io.r2dbc.spi.R2dbcTimeoutException: Connection acquisition",
            "java.sql.SQLException: (Cannot get a connection, pool error|\\[SQLITE_FULL)",
            // PgBouncer gives these the state of a malformed request.
            "java.sql.SQLException: (ERROR|FATAL): (query_wait_timeout|no more connections|server login has been)",
            "java.sql.SQLTransientConnectionException: .* - Connection is not available",
            "org.apache.tomcat.jdbc.pool.PoolExhaustedException:",
            "org.springframework.dao.DataAccessResourceFailureException: Failed to obtain R2DBC",
            "org.springframework.data.redis.RedisConnectionFailureException: Cannot get Jedis connection",
            "org.springframework.jdbc.CannotGetJdbcConnectionException:",
            "org.springframework.transaction.CannotCreateTransactionException:");

    /** Spring reports these mistakes as a missing connection. */
    private static final Pattern MISTAKES = anyOf(
            "java.lang.IllegalStateException: Cannot determine target",
            "org.springframework.transaction.NestedTransactionNotSupportedException:");

    private static final Pattern LOST = anyOf(
            "com.mongodb.MongoSocketException:",
            "java.sql.SQL(NonTransientConnection|Recoverable)Exception:",
            "redis.clients.jedis.exceptions.JedisConnectionException:");

    /** Drivers and Spring also use these types for the errors of one statement, which then have an SQL state. */
    private static final Pattern LOST_IF_NO_STATE = anyOf(
            "java.sql.SQLTransientConnectionException:",
            "org.springframework.dao.(DataAccessResourceFailure|RecoverableDataAccess)Exception:");

    /** One request that is too slow or too large can cost its connection. In an outage, the next attempt gets none. */
    private static final Pattern REQUEST_LIMITS = anyOf(
            "com.mongodb.Mongo(CursorNotFound|SocketReadTimeout)Exception:",
            "java.net.SocketException: (Broken pipe|Connection reset by peer)",
            "java.net.SocketTimeoutException: (?![Cc]onnect timed out)",
            "java.sql.SQLException: .*(max_allowed_packet|secure-file-priv|#sql)");

    private static final Pattern OUTAGE_STATES = anyOf(Outages.STATES);

    /** A full disk or table, and a read-only server. MySQL has no states for them. */
    private static final List<Integer> MYSQL_CODES = List.of(1021, 1114, 1290, 1836);

    private static final Pattern TRANSIENT_STATES = anyOf(Outages.STATES, "08P01", "40001", "40P01", "53...");
    private static final Pattern TRANSIENT_TYPES = anyOf(
            "java.net.ConnectException:",
            "java.sql.SQLException: Connection is closed$",
            "java.sql.SQL(NonTransientConnection|Recoverable|Transient)Exception:",
            "org.springframework.dao.(DataAccessResourceFailure|RecoverableDataAccess|TransientDataAccess)Exception:",
            "org.springframework.transaction.CannotCreateTransactionException:",
            "org.springframework.web.client.ResourceAccessException:",
            "org.springframework.web.reactive.function.client.WebClientRequestException:");

    /** The listener asks for what a method has thrown, and for each of its causes. */
    @Override
    public boolean test(Throwable error) {
        if (error instanceof TidemarkException send) {
            return this != NONE && send.retriable();
        }
        return switch (this) {
            case OUTAGES -> isOutage(error) || causes(hiddenByRollback(error)).anyMatch(TemporaryErrors::isOutage);
            case TRANSIENT -> isTransient(error);
            case NONE -> false;
        };
    }

    /** No list has this error, because only {@link ReadOnlyErrors} can tell its cause. */
    static boolean isReadOnly(Throwable error) {
        return Stream.concat(Stream.of(error), causes(hiddenByRollback(error)))
                .anyMatch(cause -> state(cause).equals(Outages.READ_ONLY));
    }

    private static boolean isOutage(Throwable error) {
        String state = state(error);
        if (is(error, UNAVAILABLE) || state.equals("08001")) {
            return causes(error).noneMatch(cause -> is(cause, MISTAKES));
        }
        if (causes(error).anyMatch(cause -> is(cause, REQUEST_LIMITS))) {
            return false;
        }
        return is(error, LOST)
                || OUTAGE_STATES.matcher(state).matches()
                || (state.equals("HY000")
                        && get(error, "getErrorCode") instanceof Integer code
                        && MYSQL_CODES.contains(code))
                || (is(error, LOST_IF_NO_STATE)
                        && causes(error).map(TemporaryErrors::state).allMatch(String::isEmpty));
    }

    /** A rollback fails on a closed connection. Only the first error says why that was closed. */
    private static @Nullable Throwable hiddenByRollback(Throwable error) {
        return get(error, "getApplicationException") instanceof Throwable first ? first : null;
    }

    private static boolean isTransient(Throwable error) {
        // Spring counts an exceeded limit as a failed resource, although a value that is too large causes it.
        return !jdbcState(error.getCause()).startsWith("54")
                && (is(error, TRANSIENT_TYPES)
                        || TRANSIENT_STATES.matcher(jdbcState(error)).matches());
    }

    private static String state(Throwable error) {
        return get(error, "getSqlState") instanceof String r2dbc ? r2dbc : jdbcState(error);
    }

    private static String jdbcState(@Nullable Throwable error) {
        return error != null && is(error, SQL) ? Objects.toString(((SQLException) error).getSQLState(), "") : "";
    }

    /** Returns null if the error has no such getter. */
    private static @Nullable Object get(Throwable error, String getter) {
        try {
            return error.getClass().getMethod(getter).invoke(error);
        } catch (ReflectiveOperationException | LinkageError absent) {
            return null;
        }
    }

    static Stream<Throwable> causes(@Nullable Throwable first) {
        return Stream.iterate(first, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX);
    }

    private static boolean is(Throwable error, Pattern pattern) {
        return Stream.<Class<?>>iterate(error.getClass(), Objects::nonNull, Class::getSuperclass)
                .map(type -> type.getName() + ": " + error.getMessage())
                .anyMatch(text -> pattern.matcher(text).lookingAt());
    }

    private static Pattern anyOf(String... patterns) {
        return Pattern.compile(String.join("|", patterns));
    }
}
