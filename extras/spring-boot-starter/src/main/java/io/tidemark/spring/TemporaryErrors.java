package io.tidemark.spring;

import io.tidemark.client.TidemarkException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The errors that are temporary for every listener method, unless the application says otherwise. */
final class TemporaryErrors {
    /** Names, because the application may lack these libraries. */
    private static final Set<String> TYPES = Set.of(
            "java.net.ConnectException",
            "java.sql.SQLNonTransientConnectionException",
            "java.sql.SQLRecoverableException",
            "java.sql.SQLTransientException",
            "org.springframework.dao.DataAccessResourceFailureException",
            "org.springframework.dao.RecoverableDataAccessException",
            "org.springframework.dao.TransientDataAccessException",
            "org.springframework.transaction.CannotCreateTransactionException",
            "org.springframework.web.client.ResourceAccessException",
            "org.springframework.web.reactive.function.client.WebClientRequestException");

    /** A lost connection, a read-only server, a conflict, a deadlock, a lack of resources, and a server's shutdown. */
    private static final Pattern SQL_STATES = Pattern.compile("08...|25006|40001|40P01|53...|57P0.");

    private TemporaryErrors() {}

    static boolean includes(Throwable error) {
        if (error instanceof TidemarkException send) {
            return send.retriable();
        }
        // Spring counts an exceeded limit as a failed resource, although a value that is too large causes it.
        if (sqlState(error.getCause()).startsWith("54")) {
            return false;
        }
        // HikariCP throws this for the rollback on a lost connection, which hides the first error.
        boolean isClosed = error instanceof SQLException && "Connection is closed".equals(error.getMessage());
        return isClosed
                || SQL_STATES.matcher(sqlState(error)).matches()
                || Stream.<Class<?>>iterate(error.getClass(), Objects::nonNull, Class::getSuperclass)
                        .anyMatch(type -> TYPES.contains(type.getName()));
    }

    private static String sqlState(@Nullable Throwable error) {
        return error instanceof SQLException sql ? String.valueOf(sql.getSQLState()) : "";
    }
}
