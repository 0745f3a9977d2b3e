package io.tidemark.jdbc;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter.Origin;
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
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The inbox's statements in a handler's transaction. A record is new if the row of its {@linkplain InboxKeys identity}
 * is missing, unless an earlier release has stored its origin. Such an origin has no row of a checksum.
 *
 * <p>A serializable transaction reads the table only if a new identity meets a stored origin. Ids begin with the time,
 * so all workers of a group insert into one page of the index. A read would lock that page, and PostgreSQL would abort
 * the transactions that overlap. An insert finds an equal row without such a lock. Thread-safe.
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

    /** Counts the rows of checksums that each origin has. The given rows are those of the checksum 0. */
    private static final String COUNT_CHECKSUMS = """
            SELECT *, (SELECT count(*) FROM tidemark_inbox
                WHERE (group_id, topic, partition, record_offset)
                        = (?::text, given.topic, given.partition, given.record_offset)
                    AND timestamp_ms BETWEEN given.timestamp_ms AND given.timestamp_ms + 4294967295)
            FROM %s""".formatted(ROWS);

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
    private final String countChecksums;
    private final long retentionMs;

    InboxTable(Database database, Duration retention) {
        addAll = database.qualify(ADD_ALL);
        addOne = database.qualify(ADD_ONE);
        countChecksums = database.qualify(COUNT_CHECKSUMS);
        retentionMs = retention.toMillis();
    }

    /** Returns which records are new. */
    boolean[] add(Connection connection, String group, List<ConsumedRecord> records) throws SQLException {
        List<InboxKeys> keys = records.stream().map(InboxKeys::of).toList();
        List<Origin> rows = new ArrayList<>();
        Set<Origin> originsOfIds = new HashSet<>();
        for (InboxKeys key : keys) {
            rows.add(key.identity());
            (key.hasId() ? originsOfIds : rows).add(key.origin());
        }
        Found found = insert(connection, group, rows, originsOfIds);
        Set<Origin> stored = new HashSet<>(found.stored());
        stored.addAll(probe(connection, group, found));
        List<InboxKeys> doubtful = keys.stream()
                .filter(key -> found.added().contains(key.identity()))
                .filter(key -> key.hasId()
                        ? stored.contains(key.origin())
                        : !found.added().contains(key.origin()))
                .distinct()
                .toList();
        Set<Origin> unused = new HashSet<>(found.added());
        appliedByEarlierRelease(connection, group, doubtful).forEach(key -> unused.remove(key.identity()));

        boolean[] isNew = new boolean[keys.size()];
        for (int i = 0; i < isNew.length; i++) {
            isNew[i] = unused.remove(keys.get(i).identity());
        }
        return isNew;
    }

    /** Of the records with a new identity and a stored origin, returns those whose origin had no checksum. */
    private List<InboxKeys> appliedByEarlierRelease(Connection connection, String group, List<InboxKeys> doubtful)
            throws SQLException {
        if (doubtful.isEmpty()) {
            return doubtful;
        }
        Map<Origin, Integer> justAdded = doubtful.stream()
                .collect(Collectors.toMap(InboxTable::firstChecksum, key -> key.hasId() ? 0 : 1, Integer::sum));
        List<Object> values = new ArrayList<>(List.of(group));
        values.addAll(columns(connection, justAdded.keySet()));
        Set<Origin> bare = new HashSet<>();
        try (PreparedStatement statement = Database.prepare(connection, countChecksums, values.toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                if (row.getLong(5) == justAdded.getOrDefault(keyOf(row), 0)) {
                    bare.add(keyOf(row));
                }
            }
        }
        return doubtful.stream()
                .filter(key -> bare.contains(firstChecksum(key)))
                .toList();
    }

    private static Origin firstChecksum(InboxKeys key) {
        return InboxKeys.withChecksum(key.origin(), 0);
    }

    private static Origin keyOf(ResultSet row) throws SQLException {
        return new Origin(row.getString(1), row.getInt(2), row.getLong(3), row.getLong(4));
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
        InboxKeys keys = InboxKeys.of(record);
        boolean isPresent = insertOne(connection, group, keys.identity(), keys.origin())
                .added()
                .isEmpty();
        if (!isPresent) {
            connection.rollback();
        }
        return isPresent;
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
                    Origin key = keyOf(row);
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
