package io.tidemark.jdbc;

import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The statements on the rows of one outbox. Thread-safe. */
final class OutboxTable {
    static final int ROWS_MAX = 2000;
    private static final int BATCH_BYTES = 1 << 20;
    /** No topic accepts more, and the relay must hold a row in its heap. */
    private static final int RECORD_BYTES_MAX = 15 << 20;
    /** How many of a topic's rows a read examines, in search of keys that are not held. */
    private static final int SCAN_ROWS_MAX = 100_000;

    private static final int TOPICS_MAX = 10_000;

    private static final String INSERT = """
            INSERT INTO tidemark_outbox (name, topic, partition, timestamp_ms, key, value, headers)
            VALUES (?, ?, ?, ?, ?, ?, ?)""";

    /** Steps through the index from topic to topic, so its cost does not depend on the backlog. */
    private static final String HEADS = """
            WITH RECURSIVE head AS (
                SELECT name, cluster_id, suffix, '' COLLATE "C" AS topic, 0::bigint AS id, now() AS created_at
                FROM tidemark_outbox_group WHERE name = ?
                UNION ALL
                SELECT head.name, head.cluster_id, head.suffix, later.* FROM head, LATERAL (
                    SELECT topic, id, created_at FROM tidemark_outbox
                    WHERE name = head.name AND topic > head.topic ORDER BY topic, id LIMIT 1) later)
            SELECT cluster_id, suffix, topic, id, (extract(epoch FROM clock_timestamp() - created_at) * 1000)::bigint
            FROM head LIMIT ?""";

    /**
     * With an equality in place of BETWEEN, the planner may walk the primary key through other topics' rows. For an
     * empty array of ids, it may walk the whole other index.
     */
    private static final String READ = """
            WITH held AS MATERIALIZED (SELECT id, topic, key FROM tidemark_outbox WHERE id = ANY (? || 0::bigint))
            SELECT * FROM (
                SELECT free.*, sum(bytes) OVER (ORDER BY id) - bytes AS bytes_before
                FROM unnest(?) wanted, LATERAL (
                    SELECT *, coalesce(length(key), 0) + coalesce(length(value), 0) + length(headers) AS bytes
                    FROM (SELECT * FROM tidemark_outbox WHERE name = ? AND topic BETWEEN wanted AND wanted
                          ORDER BY topic, id LIMIT ?) r
                    WHERE NOT EXISTS (
                        SELECT FROM held WHERE topic = r.topic AND id <= r.id AND key IS NOT DISTINCT FROM r.key)
                    ORDER BY topic, id LIMIT ?) free) batch
            WHERE bytes_before < ? ORDER BY id""";

    /** IS TRUE makes the planner hash the nonces, whatever its statistics say. */
    private static final String DELETE =
            "DELETE FROM tidemark_outbox WHERE id = ANY (?) AND (nonce IN (SELECT unnest(?))) IS TRUE";

    private static final String DELETE_RECEIPT = """
            DELETE FROM tidemark_outbox
            WHERE id = ANY (?) AND (SELECT sum(nonce) FROM tidemark_outbox WHERE id = ANY (?)) = ?""";

    private static final String CLAIM = """
            DELETE FROM tidemark_outbox_group WHERE name = ? AND cluster_id <> ?;
            INSERT INTO tidemark_outbox_group (name, cluster_id) VALUES (?, ?) ON CONFLICT DO NOTHING""";

    /** The consumer group that relays the outbox. Its cluster's id is empty until an instance has connected. */
    record Owner(String clusterId, String groupSuffix) {}

    /** The first row of a topic. */
    record Head(Owner owner, String topic, long id, long ageMs) {}

    /** What waited in the table at a time. */
    record Survey(Owner owner, List<Head> heads, long atNs) {}

    private final Database database;
    private final String name;

    OutboxTable(Database database, String name) {
        this.database = database;
        this.name = name;
    }

    void insert(Connection connection, ProducerRecord record) throws SQLException {
        // The constructor validates the name.
        String topic = new TopicPartition(record.topic(), 0).topic();
        byte[] headers = Row.encode(record.headers());
        long bytes = length(record.key()) + length(record.value()) + headers.length;
        if (bytes > RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("the record exceeds 15 MiB: topic=" + topic + ", bytes=" + bytes);
        }
        @Nullable
        Object[] values = {name, topic, record.partition(), record.timestamp(), record.key(), record.value(), headers};
        try (PreparedStatement insert = Database.prepare(connection, database.qualify(INSERT), values)) {
            insert.executeUpdate();
        }
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    Survey survey() throws SQLException {
        Database.RowReader<Head> reader = row -> new Head(
                new Owner(row.getString(1), row.getString(2)), row.getString(3), row.getLong(4), row.getLong(5));
        List<Head> heads = database.query(database.qualify(HEADS), reader, name, TOPICS_MAX);
        if (heads.isEmpty()) {
            String register = "INSERT INTO tidemark_outbox_group (name) VALUES (?) ON CONFLICT DO NOTHING;";
            heads = database.query(database.qualify(register + HEADS), reader, name, name, TOPICS_MAX);
        }
        // The first result only starts the recursion.
        return new Survey(heads.get(0).owner(), heads.subList(1, heads.size()), System.nanoTime());
    }

    void claim(String clusterId) throws SQLException {
        database.execute(database.qualify(CLAIM), name, clusterId, name, clusterId);
    }

    /** Returns the first rows of each topic, by ascending id, without the held rows and later ones of their keys. */
    List<Row> read(List<String> topics, List<Long> heldIds, int rowsMax) throws SQLException {
        if (topics.isEmpty()) {
            return List.of();
        }
        int share = Math.max(1, rowsMax / topics.size());
        Object[] values = {array(heldIds), topics.toArray(String[]::new), name, SCAN_ROWS_MAX, share, BATCH_BYTES};
        return database.query(database.qualify(READ), Row::read, values);
    }

    /** Deletes those of the rows that still exist. An operator may have deleted others. */
    void delete(List<Row> rows) throws SQLException {
        long[] ids = rows.stream().mapToLong(Row::id).toArray();
        long[] nonces = rows.stream().mapToLong(Row::nonce).toArray();
        if (ids.length > 0) {
            database.execute(database.qualify(DELETE), ids, nonces);
        }
    }

    /** Deletes all rows of a receipt, or none if its ids belong to other rows now. */
    void delete(Receipt receipt) throws SQLException {
        long[] ids = array(receipt.ids());
        if (ids.length > 0) {
            database.execute(database.qualify(DELETE_RECEIPT), ids, ids, receipt.nonceSum());
        }
    }

    private static long[] array(List<Long> ids) {
        return ids.stream().mapToLong(Long::longValue).toArray();
    }
}
