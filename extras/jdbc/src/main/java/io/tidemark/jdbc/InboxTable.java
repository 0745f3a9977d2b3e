package io.tidemark.jdbc;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter.Origin;
import io.tidemark.client.OutboxId;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;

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

    /** Returns no row if the key is known. The subquery does not see the statement's own insert. */
    private static final String ADD = """
            INSERT INTO tidemark_inbox AS added (group_id, topic, partition, record_offset, timestamp_ms, expires_at)
            SELECT ?::text, ?::text, ?::integer, ?::bigint, ?::bigint, now() + ?::bigint * interval '1 millisecond'
            WHERE %s ON CONFLICT DO NOTHING
            RETURNING CASE
                WHEN partition >= 0 THEN false
                WHEN current_setting('transaction_isolation') <> 'serializable' THEN EXISTS (
                    SELECT FROM tidemark_inbox WHERE (group_id, topic, partition, record_offset, timestamp_ms)
                        = (added.group_id, added.topic, ?::integer, ?::bigint, ?::bigint))
                END""".formatted(Database.DURABLE);

    /** What an insert has found. */
    private enum Found {
        NOTHING,
        /** The key's row, or the origin's. */
        ROW,
        /** Not the key's row. The transaction is serializable, so the statement has not looked for the origin's. */
        UNKNOWN
    }

    private final String add;
    private final long retentionMs;

    InboxTable(Database database, Duration retention) {
        add = database.qualify(ADD);
        retentionMs = retention.toMillis();
    }

    /** Returns whether the record is new. Release 0.7 stored only origins, so a record with an id needs neither row. */
    boolean add(Connection connection, String group, ConsumedRecord record) throws SQLException {
        Origin origin = Origin.of(record);
        Found found = insert(connection, group, keyOf(record), origin);
        if (found == Found.UNKNOWN) {
            Savepoint before = connection.setSavepoint();
            found = insert(connection, group, origin, origin);
            connection.rollback(before);
            connection.releaseSavepoint(before);
        }
        return found == Found.NOTHING;
    }

    /** Returns whether the record has its row. If not, it rolls the transaction back, because it has inserted one. */
    boolean confirm(Connection connection, String group, ConsumedRecord record) throws SQLException {
        boolean isPresent = insert(connection, group, keyOf(record), Origin.of(record)) == Found.ROW;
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

    private Found insert(Connection connection, String group, Origin key, Origin origin) throws SQLException {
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
        try (PreparedStatement statement = Database.prepare(connection, add, values)) {
            statement.setQueryTimeout(LOCK_WAIT_SECONDS);
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next() || row.getBoolean(1)) {
                    return Found.ROW;
                }
                return row.wasNull() ? Found.UNKNOWN : Found.NOTHING;
            }
        }
    }
}
