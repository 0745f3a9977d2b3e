package io.tidemark.coordination.postgres;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/** Creates and migrates the tables and routines of {@code schema.sql}. */
final class Tables {
    /** One statement that commits by itself. Of two clients that run it together, the second finds a duplicate. */
    private static final String CREATE = """
            DO $create$ BEGIN
            SET LOCAL lock_timeout = '1s';
            %s
            %s
            COMMIT;
            END $create$""";

    private static final String USE_SCHEMA = """
            IF to_regnamespace('"%1$s"') IS NULL THEN CREATE SCHEMA "%1$s"; END IF;
            SET LOCAL search_path = "%1$s";""";

    private Tables() {}

    /** Creates the tables after a request has missed them, and returns the failure to report for that request. */
    static CoordinationException create(Link link, String schema, CoordinationException missing) {
        try {
            link.query(
                    CREATE.formatted(schema.isEmpty() ? "" : USE_SCHEMA.formatted(schema), script()),
                    List.of(),
                    row -> {});
        } catch (CoordinationException failure) {
            if (SqlErrors.state(failure).equals("3F000")) {
                return new AccessDeniedException(
                        "the role has no schema for the tidemark tables; create one (CREATE SCHEMA AUTHORIZATION role)",
                        failure);
            }
            if (!SqlErrors.DUPLICATE.contains(SqlErrors.state(failure))) {
                return SqlErrors.isRejection(failure) ? failure : new ConnectionLostException(message(failure));
            }
        }
        return new Created(message(missing));
    }

    /** Returns a statement that runs the script's last block, which changes nothing in an up-to-date schema. */
    static String migration(String schema) {
        String script = script();
        String path = schema.isEmpty() ? "" : "SET LOCAL search_path = \"" + schema + "\";";
        return CREATE.formatted(path, script.substring(script.lastIndexOf("DO $$")));
    }

    private static String message(CoordinationException failure) {
        return "the tidemark tables are not complete (" + failure.getMessage() + ")";
    }

    /** The tables exist now, so the request can be repeated. */
    static final class Created extends ConnectionLostException {
        private static final long serialVersionUID = 1L;

        Created(String message) {
            super(message);
        }
    }

    private static String script() {
        try (InputStream input = Objects.requireNonNull(Tables.class.getResourceAsStream("schema.sql"), "schema.sql")) {
            return new String(input.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
