package io.tidemark.jdbc;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the rows that wait for other clusters. Owned by the monitor's thread, except for {@link #others}. */
final class OtherClusterCounts {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final int PAGE_ROWS = 20_000;
    private static final int CLUSTERS_MAX = 100;
    private static final long WARNING_INTERVAL_NS = TimeUnit.MINUTES.toNanos(5);

    /** A relay that works publishes a row sooner. */
    private static final long WAITING_MS = 2000;

    private static final String PAGE = """
            SELECT topic, cluster, count(*), min(id), max(id),
                (extract(epoch FROM clock_timestamp() - min(created_at)) * 1000)::bigint
            FROM (SELECT topic, id, created_at, :cluster AS cluster FROM tidemark_outbox r
                  WHERE name = :name AND (topic, id) > (?::text, ?::bigint) ORDER BY topic, id LIMIT ?) page
            GROUP BY topic, cluster ORDER BY topic, max(id)""";

    /** Rows of one cluster, which is empty if it is unknown. */
    private record Rows(String topic, String cluster, long count, long firstId, long lastId, long ageMs) {
        static Rows read(ResultSet row) throws SQLException {
            String cluster = Destination.isToken(row.getString(2)) ? "" : row.getString(2);
            return new Rows(row.getString(1), cluster, row.getLong(3), row.getLong(4), row.getLong(5), row.getLong(6));
        }

        Rows plus(Rows more) {
            return new Rows(
                    topic,
                    cluster,
                    count + more.count,
                    Math.min(firstId, more.firstId),
                    Math.max(lastId, more.lastId),
                    Math.max(ageMs, more.ageMs));
        }
    }

    private final OutboxSql sql;
    private final ScanFloor floor;
    private volatile List<OtherCluster> others = List.of();
    private boolean mayHaveOthers = true;
    private Set<String> warned = Set.of();
    private long warnedNs;

    OtherClusterCounts(OutboxSql sql, ScanFloor floor) {
        this.sql = sql;
        this.floor = floor;
    }

    List<OtherCluster> others() {
        return others;
    }

    /** Returns false if the last count found no row of another cluster. */
    boolean mayHaveOthers() {
        return mayHaveOthers;
    }

    void onEmpty() {
        others = List.of();
        mayHaveOthers = false;
    }

    void take(String clusterId) throws SQLException {
        Map<String, Rows> clusters = count();
        Stream.of(clusterId, "")
                .map(clusters::get)
                .filter(Objects::nonNull)
                .forEach(rows -> floor.keepBelow(rows.firstId));
        clusters.remove(clusterId);
        mayHaveOthers = !clusters.isEmpty();
        others = clusters.values().stream()
                .filter(rows -> rows.ageMs > WAITING_MS)
                .sorted(Comparator.comparingLong(rows -> -rows.count))
                .limit(CLUSTERS_MAX)
                .map(rows -> describe(rows, clusterId))
                .toList();
        warn(others);
    }

    private Map<String, Rows> count() throws SQLException {
        Map<String, Rows> clusters = new TreeMap<>();
        Rows last = new Rows("", "", 0, 0, 0, 0);
        long count = PAGE_ROWS;
        while (count == PAGE_ROWS && !Thread.currentThread().isInterrupted()) {
            count = 0;
            for (Rows rows : sql.query(PAGE, Rows::read, last.topic, last.lastId, PAGE_ROWS)) {
                clusters.merge(rows.cluster, rows, Rows::plus);
                count += rows.count;
                last = rows;
            }
        }
        if (count == PAGE_ROWS) {
            throw new SQLException("the count of the outbox's rows was interrupted");
        }
        return clusters;
    }

    private OtherCluster describe(Rows rows, String clusterId) {
        return rows.cluster.isEmpty()
                ? new OtherCluster("", rows.count, "")
                : new OtherCluster(rows.cluster, rows.count, sql.expand(Destination.moveSql(rows.cluster, clusterId)));
    }

    private void warn(List<OtherCluster> found) {
        Set<String> ids = Set.copyOf(found.stream().map(OtherCluster::clusterId).toList());
        if (!warned.containsAll(ids) || System.nanoTime() - warnedNs > WARNING_INTERVAL_NS) {
            found.forEach(other -> LOG.warn("{}", other));
            warned = ids;
            warnedNs = System.nanoTime();
        }
    }
}
