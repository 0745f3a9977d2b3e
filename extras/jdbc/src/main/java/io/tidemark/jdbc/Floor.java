package io.tidemark.jdbc;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * An id up to which all rows wait for other clusters, so that the relay's queries need not step over them. Owned by
 * the monitor's thread, except for {@link #id}.
 */
final class Floor {
    /**
     * A common table with this instance's cluster and its floor, from {@link #id} and the cluster's id. A floor ends at
     * once when its row is moved or deleted.
     */
    static final String OWN = """
            own AS MATERIALIZED (
                SELECT given.cluster, coalesce((
                    SELECT id FROM tidemark_outbox r WHERE id = ?::bigint AND :cluster <> given.cluster), 0) AS floor
                FROM (SELECT ?::text AS cluster) given)
            """;

    private static final int PAGE_ROWS = 20_000;

    /** IS TRUE keeps the planner on the primary key. A row whose cluster is unknown may still become this one's. */
    private static final String RAISE = "WITH " + OWN + """
            , page AS (
                SELECT id, :cluster AS cluster FROM tidemark_outbox r
                WHERE id > (SELECT floor FROM own) AND id <= ?::bigint AND (name = :name) IS TRUE ORDER BY id LIMIT ?),
            needed AS (SELECT id FROM page WHERE cluster = (SELECT cluster FROM own) OR left(cluster, 1) = '/' LIMIT 1)
            SELECT coalesce(max(id), (SELECT floor FROM own)) FROM page WHERE id < ALL (SELECT id FROM needed)""";

    private static final String MARK = "SELECT coalesce(max(id), 0), txid_current() FROM tidemark_outbox";
    private static final String OLDEST_TRANSACTION = "SELECT txid_snapshot_xmin(txid_current_snapshot())";

    /** An id, and a transaction that is newer than all that can still commit a lower id. */
    private record Mark(long id, long transaction) {}

    private final OutboxSql sql;
    private volatile long id;
    private @Nullable Mark mark;

    Floor(OutboxSql sql) {
        this.sql = sql;
    }

    /** Returns the id of another cluster's row, or 0. */
    long id() {
        return id;
    }

    /** Raises the floor as far as no open transaction can add a row below it. */
    void raise(String clusterId) throws SQLException {
        Mark settled = mark != null
                ? mark
                : sql.query(MARK, row -> new Mark(row.getLong(1), row.getLong(2)))
                        .get(0);
        if (sql.number(OLDEST_TRANSACTION) <= settled.transaction) {
            mark = settled;
            return;
        }
        mark = null;
        long former;
        do {
            former = id;
            id = sql.number(RAISE, former, clusterId, settled.id, PAGE_ROWS);
        } while (id != former && !Thread.currentThread().isInterrupted());
    }

    /** A move of some rows, or a restore, can put a row that this cluster needs below the floor. */
    void keepBelow(long neededId) {
        if (id >= neededId) {
            id = 0;
        }
    }
}
