package io.tidemark.jdbc;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter.Origin;
import io.tidemark.client.OutboxId;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The inbox's statements in a handler's transaction. A record has one row: that of its id, or else that of its origin.
 * An origin does not identify a record, because a new cluster uses the offsets again and an application can set equal
 * timestamps.
 *
 * <p>No statement reads the table in a serializable transaction. Ids begin with the time, so all workers of a group
 * insert into one page of the index. A read would lock that page, and PostgreSQL would abort the transactions that
 * overlap. An insert finds an equal row without such a lock. Thread-safe.
 */
final class InboxTable {
    private static final int LOCK_WAIT_SECONDS = 10;
    /** A large batch gets more time, because each of its rows may need a page from the disk. */
    private static final int ROWS_PER_SECOND_MIN = 100;

    /** Two batches that inserted the same rows in different orders could each wait for the other. */
    private static final Comparator<Origin> LOCK_ORDER = Comparator.comparing(Origin::topic)
            .thenComparingInt(Origin::partition)
            .thenComparingLong(Origin::offset)
            .thenComparingLong(Origin::timestamp);

    /** The subqueries hide the arrays' lengths. Otherwise PostgreSQL would plan each call with few records again. */
    private static final String ROWS = """
            unnest((SELECT ?::text[]), (SELECT ?::integer[]), (SELECT ?::bigint[]), (SELECT ?::bigint[]))
                AS given (topic, partition, record_offset, timestamp_ms)""";

    /**
     * Inserts keys and looks up origins, which does not see those inserts. The lookup is a scalar subquery, because
     * PostgreSQL may answer EXISTS by reading all rows of the group.
     */
    private static final String ADD_ALL = """
            WITH added AS (
                INSERT INTO tidemark_inbox (group_id, topic, partition, record_offset, timestamp_ms, expires_at)
                SELECT ?::text, given.*, now() + ?::bigint * interval '1 millisecond' FROM %1$s
                WHERE %2$s ON CONFLICT DO NOTHING
                RETURNING topic, partition, record_offset, timestamp_ms)
            SELECT *, 'added' FROM added
            UNION ALL
            SELECT *, CASE WHEN current_setting('transaction_isolation') = 'serializable' THEN 'unread' ELSE (
                SELECT 'stored' FROM tidemark_inbox WHERE (group_id, topic, partition, record_offset, timestamp_ms)
                    = (?::text, given.topic, given.partition, given.record_offset, given.timestamp_ms))
                END
            FROM %1$s""".formatted(ROWS, Database.DURABLE);

    /** The same for one key, in half the CPU time. Returns no row for a known key, and null for an unread origin. */
    private static final String ADD_ONE = """
            INSERT INTO tidemark_inbox AS added (group_id, topic, partition, record_offset, timestamp_ms, expires_at)
            SELECT ?::text, ?::text, ?::integer, ?::bigint, ?::bigint, now() + ?::bigint * interval '1 millisecond'
            WHERE %s ON CONFLICT DO NOTHING
            RETURNING CASE
                WHEN partition >= 0 THEN false
                WHEN current_setting('transaction_isolation') <> 'serializable' THEN EXISTS (
                    SELECT FROM tidemark_inbox WHERE (group_id, topic, partition, record_offset, timestamp_ms)
                        = (added.group_id, added.topic, ?::integer, ?::bigint, ?::bigint))
                END""".formatted(Database.DURABLE);

    /**
     * What a statement has found.
     *
     * @param added the keys that had no row
     * @param stored the origins that had one
     * @param unread the origins that it has not looked up, because the transaction is serializable
     */
    private record Found(Set<Origin> added, Set<Origin> stored, Set<Origin> unread) {}

    private final String addAll;
    private final String addOne;
    private final long retentionMs;

    InboxTable(Database database, Duration retention) {
        addAll = database.qualify(ADD_ALL);
        addOne = database.qualify(ADD_ONE);
        retentionMs = retention.toMillis();
    }

    /** Returns which records are new. Release 0.7 stored only origins, so a record with an id needs neither row. */
    boolean[] add(Connection connection, String group, List<ConsumedRecord> records) throws SQLException {
        List<Origin> origins = records.stream().map(Origin::of).toList();
        List<Origin> keys = records.stream().map(InboxTable::keyOf).toList();
        Set<Origin> originsOfIds = new HashSet<>();
        for (int i = 0; i < keys.size(); i++) {
            if (!keys.get(i).equals(origins.get(i))) {
                originsOfIds.add(origins.get(i));
            }
        }
        Found found = insert(connection, group, keys, originsOfIds);
        Set<Origin> stored = new HashSet<>(found.stored());
        stored.addAll(probe(connection, group, found));

        boolean[] isNew = new boolean[keys.size()];
        for (int i = 0; i < isNew.length; i++) {
            isNew[i] = found.added().contains(keys.get(i))
                    && !stored.contains(keys.get(i))
                    && !stored.contains(origins.get(i));
            stored.add(keys.get(i));
        }
        return isNew;
    }

    /** Returns the unread origins that had a row. It inserts them, and then undoes that. */
    private Set<Origin> probe(Connection connection, String group, Found found) throws SQLException {
        Set<Origin> origins = new HashSet<>(found.unread());
        origins.removeAll(found.added());
        if (!origins.isEmpty() && !found.added().isEmpty()) {
            Savepoint before = connection.setSavepoint();
            origins.removeAll(insert(connection, group, origins, List.of()).added());
            connection.rollback(before);
            connection.releaseSavepoint(before);
        }
        return origins;
    }

    /** Returns whether the record has its row. If not, it rolls the transaction back, because it has inserted one. */
    boolean confirm(Connection connection, String group, ConsumedRecord record) throws SQLException {
        boolean isPresent = insertOne(connection, group, keyOf(record), Origin.of(record))
                .added()
                .isEmpty();
        if (!isPresent) {
            connection.rollback();
        }
        return isPresent;
    }

    /** The row of an id has the partition -1, and the id's halves as its offset and timestamp. */
    private static Origin keyOf(ConsumedRecord record) {
        Origin origin = Origin.of(record);
        return OutboxId.of(record)
                .map(OutboxId::value)
                .map(id -> new Origin(origin.topic(), -1, id.getMostSignificantBits(), id.getLeastSignificantBits()))
                .orElse(origin);
    }

    private Found insert(Connection connection, String group, Collection<Origin> keys, Collection<Origin> origins)
            throws SQLException {
        if (keys.size() == 1) {
            Origin key = keys.iterator().next();
            return insertOne(connection, group, key, origins.stream().findAny().orElse(key));
        }
        List<Object> values = new ArrayList<>(List.of(group, retentionMs));
        values.addAll(columns(connection, keys.stream().sorted(LOCK_ORDER).toList()));
        values.add(group);
        values.addAll(columns(connection, origins));
        try (PreparedStatement statement = Database.prepare(connection, addAll, values.toArray())) {
            statement.setQueryTimeout(LOCK_WAIT_SECONDS + keys.size() / ROWS_PER_SECOND_MIN);
            // With a pool's default fetch size, the rows would take further round trips.
            statement.setFetchSize(0);
            Found found = new Found(new HashSet<>(), new HashSet<>(), new HashSet<>());
            try (ResultSet row = statement.executeQuery()) {
                while (row.next()) {
                    Origin key = new Origin(row.getString(1), row.getInt(2), row.getLong(3), row.getLong(4));
                    switch (String.valueOf(row.getString(5))) {
                        case "added" -> found.added().add(key);
                        case "stored" -> found.stored().add(key);
                        case "unread" -> found.unread().add(key);
                        default -> {} // An origin without a row.
                    }
                }
            }
            return found;
        }
    }

    private Found insertOne(Connection connection, String group, Origin key, Origin origin) throws SQLException {
        Object[] values = {
            group,
            key.topic(),
            key.partition(),
            key.offset(),
            key.timestamp(),
            retentionMs,
            origin.partition(),
            origin.offset(),
            origin.timestamp()
        };
        try (PreparedStatement statement = Database.prepare(connection, addOne, values)) {
            statement.setQueryTimeout(LOCK_WAIT_SECONDS);
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) {
                    return new Found(Set.of(), Set.of(), Set.of());
                }
                Set<Origin> stored = row.getBoolean(1) ? Set.of(origin) : Set.of();
                return new Found(Set.of(key), stored, row.wasNull() ? Set.of(origin) : Set.of());
            }
        }
    }

    private static List<Array> columns(Connection connection, Collection<Origin> rows) throws SQLException {
        return List.of(
                connection.createArrayOf(
                        "text", rows.stream().map(Origin::topic).toArray(String[]::new)),
                connection.createArrayOf(
                        "int4", rows.stream().map(Origin::partition).toArray(Integer[]::new)),
                connection.createArrayOf(
                        "int8", rows.stream().map(Origin::offset).toArray(Long[]::new)),
                connection.createArrayOf(
                        "int8", rows.stream().map(Origin::timestamp).toArray(Long[]::new)));
    }
}
