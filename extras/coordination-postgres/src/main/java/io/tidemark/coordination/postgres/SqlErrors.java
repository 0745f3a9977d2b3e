package io.tidemark.coordination.postgres;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.OutcomeUnknownException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.util.PSQLException;

/**
 * Translates the driver's exceptions. {@link ConnectionLostException} means that nothing was applied, and {@link
 * OutcomeUnknownException} that this is not known. Any other exception is a rejection, which a retry does not help.
 */
final class SqlErrors {
    /** Raised by {@code tidemark_head}. */
    static final String LOST_COMMITS = "TM001";

    static final String READ_ONLY = "25006";

    /** An undefined table, routine or schema. */
    static final Set<String> MISSING = Set.of("42P01", "42883", "3F000");

    /** A duplicate object: another client has created the tables. */
    static final Set<String> DUPLICATE = Set.of("23505", "42P06", "42P07", "42710", "42723");

    /** Invalid data, statements or permissions, limits, and a full disk. Raised only before a commit. */
    private static final Pattern REJECTED = Pattern.compile("(0A|2[23D]|3F|42|54)...|53100");

    /** A read-only server, a deadlock or a lock timeout. Raised only before a commit. */
    private static final Pattern NOT_APPLIED = Pattern.compile("TM001|25006|40001|40P01|55P03");

    private static final Pattern PASSWORD = Pattern.compile("(?i)(?<=password=)\\S+|(?<=//)[^/\\s]+(?=@)");
    private static final int CAUSES_MAX = 8;

    private SqlErrors() {}

    static boolean isRejection(CoordinationException failure) {
        return !(failure instanceof ConnectionLostException || failure instanceof OutcomeUnknownException);
    }

    /** Returns the SQLSTATE behind the failure of a statement, or an empty string. */
    static String state(Throwable failure) {
        Throwable cause = failure instanceof SQLException ? failure : failure.getCause();
        return cause instanceof SQLException sql ? Objects.requireNonNullElse(sql.getSQLState(), "") : "";
    }

    static CoordinationException ofStatement(String host, SQLException error) {
        String details = ": server=" + host + ", sqlState=" + state(error) + ", error=" + text(error);
        // A FATAL or PANIC error can come at any time. It closes the connection, and so has no later reply.
        boolean isAborted = error instanceof PSQLException known
                && known.getServerErrorMessage() != null
                && !"PANIC".equals(known.getServerErrorMessage().getSeverity());
        if (isAborted && NOT_APPLIED.matcher(state(error)).matches()) {
            return new ConnectionLostException("PostgreSQL did not apply a request" + details, error);
        }
        if (state(error).equals("42501")) {
            return new AccessDeniedException(
                    "PostgreSQL denied a request" + details + "; grant the role access to the tidemark tables, or a"
                            + " schema in which to create them (CREATE SCHEMA AUTHORIZATION role)",
                    error);
        }
        if (isAborted && REJECTED.matcher(state(error)).matches()) {
            return new CoordinationException("PostgreSQL rejected a request" + details, error);
        }
        return new OutcomeUnknownException("no result from PostgreSQL" + details, error);
    }

    /** Drops the cause, because the errors of a data source may quote its URL. */
    static CoordinationException ofLogin(String host, Exception error) {
        List<Throwable> causes = Stream.<Throwable>iterate(error, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .toList();
        String text = causes.stream().map(SqlErrors::text).distinct().collect(Collectors.joining(": "));
        String details = ": server=" + host + ", error=" + text;
        String state = state(error);
        if (causes.stream().anyMatch(CertificateException.class::isInstance) || text.contains("fatal alert")) {
            return new AccessDeniedException("the TLS handshake with PostgreSQL failed" + details
                    + "; check the certificates and the host name, or name the authority with sslrootcert");
        }
        // PgBouncer has one SQLSTATE for all its errors.
        if (state.matches("28...|42501|08004") || text.contains("authentication failed")) {
            return new AccessDeniedException("PostgreSQL rejected the login" + details
                    + "; check the credentials, the TLS settings and pg_hba.conf");
        }
        if (state.equals("3D000") || text.contains("no such database")) {
            return new CoordinationException(
                    "PostgreSQL has no such database" + details + "; create it, or correct its name");
        }
        return new ConnectionLostException("cannot connect to PostgreSQL" + details);
    }

    private static String text(Throwable error) {
        String firstLine = Objects.requireNonNullElse(error.getMessage(), error.toString())
                .lines()
                .findFirst()
                .orElse("");
        return PASSWORD.matcher(firstLine).replaceAll("***");
    }
}
