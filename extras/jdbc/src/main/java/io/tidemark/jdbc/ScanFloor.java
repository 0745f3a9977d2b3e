package io.tidemark.jdbc;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An id up to which all rows wait for other clusters, so that the relay's queries need not step over them. Owned by
 * the monitor's thread, except for {@link #id}.
 */
final class ScanFloor {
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

    /** An insert locks the table before it takes an id, and until its commit is visible. */
    private static final String MARK = """
            SELECT id, array_to_string(ARRAY(
                SELECT virtualtransaction FROM pg_locks
                WHERE relation = last.tableoid AND mode = 'RowExclusiveLock'), ' ')
            FROM (SELECT id, tableoid FROM tidemark_outbox ORDER BY id DESC LIMIT 1) last""";

    /** An id, and the transactions that can still commit a lower one. */
    private record Mark(long id, List<String> writers) {
        static Mark read(ResultSet row) throws SQLException {
            String writers = row.getString(2);
            return new Mark(row.getLong(1), writers.isEmpty() ? List.of() : List.of(writers.split(" ", -1)));
        }
    }

    private final OutboxSql sql;
    private volatile long id;
    private @Nullable Mark mark;

    ScanFloor(OutboxSql sql) {
        this.sql = sql;
    }

    /** Returns the id of another cluster's row, or 0. */
    long id() {
        return id;
    }

    /** Raises the floor as far as no open transaction can add a row below it. */
    void raise(String clusterId) throws SQLException {
        Mark now = sql.query(MARK, Mark::read).stream().findAny().orElse(new Mark(0, List.of()));
        Mark settled = mark == null || now.writers.isEmpty() ? now : mark;
        if (!Collections.disjoint(settled.writers, now.writers)) {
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
