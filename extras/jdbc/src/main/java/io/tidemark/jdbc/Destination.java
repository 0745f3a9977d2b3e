package io.tidemark.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HexFormat;
import java.util.Locale;

/**
 * Says for which cluster a row was written. The tables have no column for that, so a row's first header is its
 * <i>tag</i>: the id of a cluster, or the {@linkplain WriterIdentity token} of an instance that did not know its
 * cluster.
 */
final class Destination {
    static final String HEADER = "tidemark.cluster";

    /** Starts a token. Neither a cluster's id nor an outbox's name contains it. */
    static final String TOKEN_PREFIX = "/";

    /** The header's key after its length, and all but the last byte of the value's length. */
    private static final String HEADER_START =
            "decode('00000010" + HexFormat.of().formatHex(HEADER.getBytes(UTF_8)) + "000000', 'hex')";

    private static final String HAS_TAG = "substr(r.headers, 1, 23) = " + HEADER_START;
    private static final String VALUE = "encode(substr(r.headers, 25, get_byte(r.headers, 23)), 'escape')";

    /** SQL for the tag of the row {@code r}, or null. A row of release 0.7 has none. */
    static final String TAG = "(CASE WHEN " + HAS_TAG + " THEN " + VALUE + " END)";

    /** A restart of the server counts as a sign of life, because no writer could give one before it. */
    private static final String CLUSTER = """
            coalesce(
                CASE WHEN NOT :hasTag THEN NULL WHEN substr(r.headers, 25, 1) <> '/' THEN :tag ELSE (
                    SELECT CASE
                        WHEN w.cluster_id <> '' THEN w.cluster_id
                        WHEN greatest(r.created_at, to_timestamp(w.suffix::float8), pg_postmaster_start_time())
                            > now() - interval ':leaseMs milliseconds' THEN :tag END
                    FROM (SELECT) one LEFT JOIN tidemark_outbox_group w ON w.name = :name || :tag) END,
                (SELECT cluster_id FROM tidemark_outbox_group WHERE name = :name), '')""";

    private Destination() {}

    /**
     * Returns SQL for the cluster of the row {@code r}. It gives the token while the row's writer runs and has not
     * reached its cluster.
     */
    static String clusterSql(Duration lease) {
        return CLUSTER.replace(":hasTag", HAS_TAG)
                .replace(":tag", VALUE)
                .replace(":leaseMs", Long.toString(lease.toMillis()));
    }

    static boolean isToken(String cluster) {
        return cluster.startsWith(TOKEN_PREFIX);
    }

    /** Returns the statement by which an operator gives all rows of one cluster to another. */
    static String moveSql(String from, String to) {
        return String.format(
                Locale.ROOT,
                "WITH named AS (UPDATE tidemark_outbox_group SET cluster_id = %2$s"
                        + " WHERE split_part(name, '/', 1) = :name AND cluster_id = %1$s)"
                        + " UPDATE tidemark_outbox SET headers = overlay(set_byte(headers, 23, %3$d) PLACING %2$s"
                        + " FROM 25 FOR get_byte(headers, 23)) WHERE name = :name AND position(%1$s IN headers) = 25",
                quote(from),
                quote(to),
                to.getBytes(UTF_8).length);
    }

    private static String quote(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
