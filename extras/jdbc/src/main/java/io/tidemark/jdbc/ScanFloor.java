package io.tidemark.jdbc;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the <i>floor</i>, an id up to which all rows of this outbox are for other clusters. The relay, which publishes
 * the rows of this instance's cluster, reads only above it.
 *
 * <p>Several clusters can share an outbox. A row's cluster follows from its {@linkplain Destination tag}, which is in
 * its headers, so no index has it. If a stopped cluster has left the rows 1 to 1,000,000, each query would step over
 * them to find row 1,000,001, which takes about a second. With the floor at 1,000,000, the query starts there.
 *
 * <p>A floor that is too low only costs time. One that is too high hides rows from the relay, so that they are not
 * published, or only after later rows of their keys. These rules guard against that:
 *
 * <table>
 * <caption>Rows that the floor must not hide</caption>
 * <tr><th>row</th><th>guard</th></tr>
 * <tr><td>it is for this cluster, or its cluster is not known yet</td><td>{@link #RAISE} stops before it</td></tr>
 * <tr><td>it has its id, but is not committed yet</td><td>{@link #raise} waits for its transaction</td></tr>
 * <tr><td>it was moved to this cluster together with the floor's own row</td>
 *     <td>{@link #OWN} disregards the floor at once</td></tr>
 * <tr><td>it was moved or restored, and the floor's own row has stayed</td>
 *     <td>{@link #keepBelow} resets the floor at the next count of the rows</td></tr>
 * </table>
 *
 * <p>The floor is not stored, so each instance starts at 0. {@link OutboxSql} replaces {@code :name} and
 * {@code :cluster} in the statements. Owned by the thread of the {@link OutboxMonitor}, except for {@link #id()}.
 */
final class ScanFloor {
    /**
     * The common table {@code own}, whose one row has this instance's cluster and the floor that a query may use. Its
     * parameters are {@link #id()} and the cluster's id.
     *
     * <p>The floor counts only while the row with that id exists and is for another cluster, and is 0 otherwise. With
     * the floor at 500, an operator may move the rows 1 to 500 to this cluster, or truncate the table so that the ids
     * start at 1 again. Without this check, the relay would skip those rows, and could publish row 501 before them.
     */
    static final String OWN = """
            own AS MATERIALIZED (
                SELECT given.cluster, coalesce((
                    SELECT id FROM tidemark_outbox r WHERE id = ?::bigint AND :cluster <> given.cluster), 0) AS floor
                FROM (SELECT ?::text AS cluster) given)
            """;

    private static final int PAGE_ROWS = 20_000;

    /**
     * Returns the new floor after one page of rows above the present one. After those of {@link #OWN}, its parameters
     * are the highest id that the floor may reach, and the size of the page.
     *
     * <p>It stops before the first row that is for this cluster or has a token, which starts with a slash. A token
     * stands for an instance that has not reached its cluster yet, and that cluster may turn out to be this one. If the
     * rows 1, 2 and 4 are for another cluster and row 3 has a token, the floor is 2.
     *
     * <p>{@code IS TRUE} keeps the planner from using the index on name, topic and id, from which it would have to sort
     * all of the outbox's rows for each page. The primary key already has the right order.
     */
    private static final String RAISE = "WITH " + OWN + """
            , page AS (
                SELECT id, :cluster AS cluster FROM tidemark_outbox r
                WHERE id > (SELECT floor FROM own) AND id <= ?::bigint AND (name = :name) IS TRUE ORDER BY id LIMIT ?),
            needed AS (SELECT id FROM page WHERE cluster = (SELECT cluster FROM own) OR left(cluster, 1) = '/' LIMIT 1)
            SELECT coalesce(max(id), (SELECT floor FROM own)) FROM page WHERE id < ALL (SELECT id FROM needed)""";

    /**
     * Returns the highest visible id, and the transactions that are writing to the table, or nothing if it is empty.
     *
     * <p>An insert locks the table before it takes an id, and keeps the lock until its commit is visible. So every
     * transaction that can still commit a lower id is in the list. The query asks for this table's locks, and not for
     * the server's oldest transaction, because a long transaction on any other table would then keep the floor from
     * rising.
     */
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
    /** The mark whose transactions {@link #raise} is waiting for, or null. */
    private @Nullable Mark mark;

    ScanFloor(OutboxSql sql) {
        this.sql = sql;
    }

    /**
     * Returns the floor, or 0. It was the id of another cluster's row, which {@link #OWN} checks again in each query.
     */
    long id() {
        return id;
    }

    /**
     * Raises the floor as far as no open transaction can add a row below it.
     *
     * <p>Ids are not committed in their order. A transaction inserts row 1 for this cluster and stays open, while the
     * rows 2 and 3 of another cluster are committed. A floor of 3 would hide row 1 once that is committed. So this
     * method notes id 3 with the open transactions as a mark, and a later call raises the floor up to 3 when all of
     * those have ended.
     */
    void raise(String clusterId) throws SQLException {
        Mark now = sql.query(MARK, Mark::read).stream().findAny().orElse(new Mark(0, List.of()));
        // A busy outbox always has an open transaction, so the floor would never rise if each call took a new mark. The
        // earlier mark stays until its own transactions have ended. If none is open now, the new mark is safe at once.
        Mark settled = mark == null || now.writers.isEmpty() ? now : mark;
        if (!Collections.disjoint(settled.writers, now.writers)) {
            mark = settled;
            return;
        }
        // The next call takes a new mark, or the floor could never pass this one's id.
        mark = null;
        // Each page is a query of its own, so that millions of rows do not exceed the timeout of 10 s for a statement.
        long former;
        do {
            former = id;
            id = sql.number(RAISE, former, clusterId, settled.id, PAGE_ROWS);
        } while (id != former && !Thread.currentThread().isInterrupted());
    }

    /**
     * Resets the floor if it hides a row that this cluster may need. {@link OtherClusterCounts} counts all rows
     * regardless of the floor, and passes the first such id.
     *
     * <p>With the floor at 500, an operator may move only row 7 to this cluster, or restore it. Row 500 is unchanged,
     * so {@link #OWN} still accepts the floor, and the relay would not see row 7. The floor returns to 0 and not to 6,
     * because it must be the id of another cluster's row. The next {@link #raise} finds that row.
     */
    void keepBelow(long neededId) {
        if (id >= neededId) {
            id = 0;
        }
    }
}
