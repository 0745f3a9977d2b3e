package io.tidemark.jdbc;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The relay's statements on the rows of this instance's cluster. Thread-safe. */
final class OutboxTable {
    static final int ROWS_MAX = 2000;
    private static final int BATCH_BYTES = 1 << 20;
    /** How many of a topic's rows a read examines, in search of keys that are not held. */
    private static final int SCAN_ROWS_MAX = 100_000;

    private static final int TOPICS_MAX = 10_000;

    private static final String BYTES = "coalesce(length(key), 0) + coalesce(length(value), 0) + length(headers)";

    /**
     * Steps through the index from topic to topic, so its cost does not depend on the backlog. An instance that does
     * not know its cluster sees all rows.
     */
    private static final String HEADS =
            "WITH RECURSIVE " + ScanFloor.OWN + """
            , topics AS (
                SELECT '' COLLATE "C" AS topic
                UNION ALL
                SELECT later.topic FROM topics, LATERAL (
                    SELECT topic FROM tidemark_outbox
                    WHERE name = :name AND topic > topics.topic ORDER BY topic, id LIMIT 1) later)
            SELECT cluster_id, suffix, current_database(), :server, topics.topic, head.id,
                (extract(epoch FROM clock_timestamp() - head.created_at) * 1000)::bigint
            FROM tidemark_outbox_group, (SELECT * FROM topics LIMIT ?) topics LEFT JOIN LATERAL (
                SELECT id, created_at FROM tidemark_outbox r
                WHERE name = :name AND (topic, id) > (topics.topic, (SELECT floor FROM own)) AND topic <= topics.topic
                    AND (SELECT cluster FROM own) IN ('', :cluster)
                ORDER BY topic, id LIMIT 1) head ON true
            WHERE name = :name""".replace(":server", RelayDatabase.SERVER);

    /** With an equality for the topic, the planner may walk the primary key through other topics' rows. */
    private static final String CANDIDATES = """
            SELECT * FROM (
                SELECT *, :cluster AS cluster FROM tidemark_outbox r
                WHERE name = :name AND (topic, id) > (wanted, (SELECT floor FROM own)) AND topic <= wanted
                ORDER BY topic, id OFFSET 0) r
            WHERE cluster = (SELECT cluster FROM own) OR (left(cluster, 1) = '/' AND cluster <> ALL (?::text[]))
            ORDER BY topic, id LIMIT ?""";

    /** Sorts all candidates, so it is used only if a row has a token. */
    private static final String CANDIDATES_PAST_TOKENS = """
            SELECT * FROM (
                SELECT *, row_number() OVER (PARTITION BY cluster ORDER BY id) AS number,
                    bool_or(left(cluster, 1) = '/') OVER (PARTITION BY key ORDER BY id) AS is_behind
                FROM (%s) r) r
            WHERE CASE WHEN left(cluster, 1) = '/' THEN number = 1 ELSE key IS NULL OR NOT is_behind END
            """.formatted(CANDIDATES);

    /** For an empty array of ids, the planner may walk the whole other index. */
    private static final String BATCH = """
            WITH %s, held AS MATERIALIZED (
                SELECT id, topic, key FROM tidemark_outbox WHERE id = ANY (?::bigint[] || 0::bigint))
            SELECT * FROM (
                SELECT free.*, sum(bytes) OVER (ORDER BY id) - bytes AS bytes_before
                FROM unnest(?::text[]) wanted, LATERAL (
                    SELECT *, %s AS bytes FROM (:candidates) r
                    WHERE NOT EXISTS (
                        SELECT FROM held WHERE topic = r.topic AND id <= r.id AND (key = r.key OR id = r.id))
                    ORDER BY topic, id LIMIT ?) free) batch
            WHERE bytes_before < ? ORDER BY id""".formatted(ScanFloor.OWN, BYTES);

    private static final String READ = BATCH.replace(":candidates", CANDIDATES);
    private static final String READ_PAST_TOKENS = BATCH.replace(":candidates", CANDIDATES_PAST_TOKENS);

    /** IS TRUE makes the planner hash the nonces, whatever its statistics say. */
    private static final String DELETE = """
            DELETE FROM tidemark_outbox
            WHERE id = ANY (?::bigint[]) AND (nonce IN (SELECT unnest(?::bigint[]))) IS TRUE""";

    private static final String DELETE_RECEIPT = """
            DELETE FROM tidemark_outbox
            WHERE id = ANY (?::bigint[])
                AND (SELECT sum(nonce) FROM tidemark_outbox WHERE id = ANY (?::bigint[])) = ?::bigint""";

    private static final String LAST_ID = "SELECT coalesce(max(id), 0) FROM tidemark_outbox";

    /**
     * Inserts the rows again, because the role may lack UPDATE. Returns the last id that it has examined, with each
     * cluster whose rows it has taken.
     */
    private static final String ADOPT = """
            WITH page AS MATERIALIZED (
                SELECT id FROM (
                    SELECT id, sum(:bytes) OVER (ORDER BY id) - (:bytes) AS bytes_before
                    FROM (SELECT * FROM tidemark_outbox WHERE id > ?::bigint ORDER BY id LIMIT ?) later) counted
                WHERE bytes_before < ?),
            old AS (
                DELETE FROM tidemark_outbox r
                WHERE id = ANY (ARRAY(SELECT id FROM page)) AND (name = :name) IS TRUE
                    AND left(:tag, 1) <> '/' AND :tag <> ?::text
                RETURNING *),
            new AS (
                INSERT INTO tidemark_outbox (
                    id, nonce, created_at, name, topic, partition, timestamp_ms, key, value, headers)
                OVERRIDING SYSTEM VALUE
                SELECT id, nonce, created_at, name, topic, partition, timestamp_ms, key, value, overlay(
                    set_byte(headers, 23, length(tag)) PLACING tag FROM 25 FOR get_byte(headers, 23))
                FROM old, convert_to(?::text, 'UTF8') tag)
            SELECT DISTINCT (SELECT max(id) FROM page), :tag FROM (SELECT) one LEFT JOIN old r ON true
            """.replace(":bytes", BYTES).replace(":tag", Destination.TAG);

    /**
     * The outbox's row in {@code tidemark_outbox_group}.
     *
     * @param clusterId the cluster of rows without one. It is empty until an instance has connected
     */
    record Group(String clusterId, String suffix) {}

    /** The first row of a topic. */
    record Head(String topic, long id, long ageMs) {}

    /**
     * What waited in the table at a time.
     *
     * @param hasRows whether there were rows for any cluster
     */
    record Survey(Group group, List<Head> heads, boolean hasRows, long atNs) {}

    /** A topic with rows. The id of its head is 0 if none of them is for this cluster. */
    private record Line(Group group, String database, String server, Head head) {
        static Line read(ResultSet row) throws SQLException {
            Head head = new Head(row.getString(5), row.getLong(6), row.getLong(7));
            return new Line(new Group(row.getString(1), row.getString(2)), row.getString(3), row.getString(4), head);
        }
    }

    /** One page of an adoption. The id is 0 if it was empty, and the cluster is null if no row was taken. */
    private record Adopted(long lastId, @Nullable String cluster) {
        static Adopted read(ResultSet row) throws SQLException {
            return new Adopted(row.getLong(1), row.getString(2));
        }
    }

    private final OutboxSql sql;
    private final GroupTable groups;
    private final RelayDatabase relayDatabase;
    private final WriterIdentity writer;
    private final ScanFloor floor;

    OutboxTable(OutboxSql sql, GroupTable groups, RelayDatabase relayDatabase, WriterIdentity writer, ScanFloor floor) {
        this.sql = sql;
        this.groups = groups;
        this.relayDatabase = relayDatabase;
        this.writer = writer;
        this.floor = floor;
    }

    Survey survey() throws SQLException {
        Object[] values = {floor.id(), writer.clusterId(), TOPICS_MAX};
        List<Line> lines = sql.query(HEADS, Line::read, values);
        if (lines.isEmpty()) {
            groups.register();
            lines = sql.query(HEADS, Line::read, values);
        }
        if (lines.isEmpty()) {
            throw new SQLException("the outbox's row in tidemark_outbox_group was deleted");
        }
        relayDatabase.onRead(lines.get(0).database, lines.get(0).server);
        List<Head> own =
                lines.stream().map(Line::head).filter(head -> head.id != 0).toList();
        // One line only starts the recursion.
        return new Survey(lines.get(0).group, own, lines.size() > 1, System.nanoTime());
    }

    /**
     * Returns the first rows of each topic, by ascending id, without the held rows and later ones of their keys. A row
     * with a token holds its key too, unless that token is skipped. The result has the first row of each such token.
     */
    List<Row> read(List<String> topics, List<Long> heldIds, List<String> skippedTokens, int rowsMax)
            throws SQLException {
        if (topics.isEmpty()) {
            return List.of();
        }
        Object[] values = {
            floor.id(),
            writer.clusterId(),
            array(heldIds),
            topics.toArray(String[]::new),
            skippedTokens.toArray(String[]::new),
            SCAN_ROWS_MAX,
            Math.max(1, rowsMax / topics.size()),
            BATCH_BYTES
        };
        List<Row> rows = sql.query(READ, Row::read, values);
        return rows.stream().anyMatch(Row::hasToken) ? sql.query(READ_PAST_TOKENS, Row::read, values) : rows;
    }

    /** Deletes those of the rows that still exist. An operator may have deleted others. */
    void delete(List<Row> rows) throws SQLException {
        long[] ids = rows.stream().mapToLong(Row::id).toArray();
        long[] nonces = rows.stream().mapToLong(Row::nonce).toArray();
        if (ids.length > 0) {
            sql.execute(DELETE, ids, nonces);
        }
    }

    /** Deletes all rows of a receipt, or none if its ids belong to other rows now. */
    void delete(Receipt receipt) throws SQLException {
        long[] ids = array(receipt.ids());
        if (ids.length > 0) {
            sql.execute(DELETE_RECEIPT, ids, ids, receipt.nonceSum());
        }
    }

    /**
     * Gives the rows of all other clusters to this one. They keep their ids, and so their order.
     *
     * @param onTaken gets the id of each of those clusters at least once, also of a named one that has left no row
     */
    void adopt(Consumer<String> onTaken) throws SQLException {
        String clusterId = writer.clusterId();
        groups.adopt(clusterId).forEach(onTaken);
        long lastId = sql.number(LAST_ID);
        for (long id = 0; id < lastId; ) {
            List<Adopted> page = sql.query(ADOPT, Adopted::read, id, ROWS_MAX, BATCH_BYTES, clusterId, clusterId);
            page.stream().map(Adopted::cluster).filter(Objects::nonNull).forEach(onTaken);
            id = page.get(0).lastId == 0 ? lastId : page.get(0).lastId;
        }
    }

    private static long[] array(List<Long> ids) {
        return ids.stream().mapToLong(Long::longValue).toArray();
    }
}
