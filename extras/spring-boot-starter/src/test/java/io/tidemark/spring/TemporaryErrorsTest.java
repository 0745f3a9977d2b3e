package io.tidemark.spring;

import static io.tidemark.spring.TemporaryErrors.OUTAGES;
import static io.tidemark.spring.TemporaryErrors.TRANSIENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.core.OverridingClassLoader;

/** The errors have the shapes that HikariCP and the drivers of PostgreSQL, MySQL and MariaDB give them. */
final class TemporaryErrorsTest {
    private final Throwable timeout = new SocketTimeoutException("Read timed out");

    @Test
    void shouldWaitForAnOutage() {
        assertLists(
                List.of(OUTAGES, TRANSIENT),
                new SQLException("frozen", "08001", timeout),
                new SQLException("killed", "08006", new EOFException()),
                new SQLException("shutdown", "57P01"),
                new SQLException("FATAL: query_wait_timeout", "08P01"),
                new SQLException("full", "53100"),
                new SQLRecoverableException("down", "08S01", new SocketTimeoutException("Connect timed out")),
                new SQLTransientConnectionException("no state"),
                new SQLTransientConnectionException("pool - Connection is not available", "08S01", timeout));
        assertLists(List.of(OUTAGES), new SQLException("", "HY000", 1290), new SQLException("", "HY000", 1836));
    }

    @Test
    void shouldUseAttemptsForWhatOneRecordCanCause() {
        assertLists(
                List.of(TRANSIENT),
                new ConnectException(),
                new SQLTimeoutException(),
                new SQLException("slow query", "08006", timeout),
                new SQLException("zero byte", "08P01"),
                new SQLException("deadlock", "40P01"),
                new SQLException("temp_file_limit", "53400"),
                new SQLException("Connection is closed"),
                new SQLNonTransientConnectionException("too large", "08000", new SocketException("Broken pipe")),
                new SQLTransientConnectionException("a trigger's signal", "45000"));
        assertLists(List.of(), new SQLException("another vendor's code", "22008", 1836));
    }

    @Test
    void shouldWaitForAReadOnlyErrorIfNoDatabaseCanBeAsked() {
        ReadOnlyErrors errors = new ReadOnlyErrors(new DefaultListableBeanFactory());
        assertTrue(errors.test(new SQLException("read-only", "25006")));
        assertFalse(errors.test(new SQLException("deadlock", "40P01")));
    }

    @Test
    @SuppressWarnings("unchecked")
    void shouldWorkWithoutJavaSql() throws ClassNotFoundException {
        String name = TemporaryErrors.class.getName();
        ClassLoader loader = new OverridingClassLoader(new FilteredClassLoader("java.sql")) {
            @Override
            protected boolean isEligibleForOverriding(String other) {
                return other.startsWith(name);
            }
        };
        for (Object list : loader.loadClass(name).getEnumConstants()) {
            assertFalse(((Predicate<Throwable>) list).test(new IllegalStateException(timeout)));
        }
    }

    private static void assertLists(List<TemporaryErrors> expected, Throwable... errors) {
        for (Throwable error : errors) {
            Stream<TemporaryErrors> lists = Stream.of(TemporaryErrors.values());
            assertEquals(expected, lists.filter(list -> list.test(error)).toList(), error::toString);
        }
    }
}
