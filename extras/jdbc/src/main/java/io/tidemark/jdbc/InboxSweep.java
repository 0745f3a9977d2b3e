package io.tidemark.jdbc;

import io.tidemark.client.DeadLetter.Origin;
import io.tidemark.client.Listener;
import java.sql.SQLException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;

/**
 * Deletes the rows of one group and topic whose records no listener can get again. It reads what the cluster can still
 * deliver, notes the keys in a bit set, and deletes the old rows whose bits are clear. Offsets or times cannot decide
 * that: the row of an id has no offset, and a dead letter can return after a year. Owned by the inbox's thread.
 */
final class InboxSweep {
    /** The retention of a row that only a sweep deletes, also while release 0.9 shares the table. */
    static final Duration UNTIL_SWEPT = Duration.ofDays(365_000);

    /**
     * No sweep deletes a younger row. That covers the records that arrive during the sweep, and those that return from
     * outside the cluster, as when a restored outbox publishes its rows again.
     */
    private static final Duration AGE_MIN = Duration.ofDays(14);

    private static final int PAGE_ROWS = 5000;
    private static final long BITS_MIN = 1 << 23;
    private static final long BITS_MAX = 1 << 28;

    /** A row takes about 100 bytes, so about one bit in six is set. */
    private static final int TABLE_BYTES_PER_BIT = 16;

    private static final String IS_RECENT = """
            SELECT FROM tidemark_inbox
            WHERE (group_id, topic, partition) = (?::text, ?::text, ?::integer) AND expires_at > now()""";

    private static final String NOTE = """
            DELETE FROM tidemark_inbox WHERE (group_id, topic, partition) = (?::text, ?::text, ?::integer);
            INSERT INTO tidemark_inbox (group_id, topic, partition, record_offset, timestamp_ms, expires_at)
            VALUES (?::text, ?::text, ?::integer, 0, 0, now() + interval '7 days') ON CONFLICT DO NOTHING""";

    private static final String TABLE_BYTES =
            "SELECT pg_relation_size(tableoid) FROM tidemark_inbox WHERE group_id = ? AND topic = ? LIMIT 1";

    /** A row with a retention of its own, as from release 0.9, is old once it has expired. */
    private static final String PAGE = """
            SELECT partition, record_offset, timestamp_ms, expires_at < now()
                OR expires_at BETWEEN now() + interval '%d days' AND now() + interval '%d days'
            FROM tidemark_inbox
            WHERE group_id = ?::text AND topic = ?::text
                AND (partition, record_offset, timestamp_ms) > (?::integer, ?::bigint, ?::bigint)
            ORDER BY partition, record_offset, timestamp_ms LIMIT ?""".formatted(
                    Inbox.RETENTION_DAYS_MAX + 1, UNTIL_SWEPT.minus(AGE_MIN).toDays());

    private static final String DELETE = """
            DELETE FROM tidemark_inbox WHERE ctid = ANY (ARRAY(
                SELECT (SELECT ctid FROM tidemark_inbox WHERE (group_id, topic, partition, record_offset, timestamp_ms)
                    = (?::text, ?::text, gone.partition, gone.record_offset, gone.timestamp_ms))
                FROM unnest(?::integer[], ?::bigint[], ?::bigint[]) AS gone (partition, record_offset, timestamp_ms)))
            """;

    private record Entry(Origin key, boolean isOld) {}

    private final Database database;
    private final Listener listener;
    private final BooleanSupplier isCancelled;
    private final String group;
    private final String topic;

    /** It differs for each sweep, so a row that shares its bit with a deliverable record goes in a later one. */
    private final long salt = ThreadLocalRandom.current().nextLong();

    InboxSweep(Database database, Listener listener, BooleanSupplier isCancelled) {
        this.database = database;
        this.listener = listener;
        this.isCancelled = isCancelled;
        group = listener.status().group();
        topic = listener.status().topic();
    }

    /** Does nothing if an instance has swept within a week, or if the topic has never deleted a record. */
    void runIfDue() throws SQLException {
        int marker = InboxKeys.ofSweep(topic).partition();
        List<Long> tableBytes = database.query(database.qualify(TABLE_BYTES), row -> row.getLong(1), group, topic);
        if (tableBytes.isEmpty()
                || !database.query(database.qualify(IS_RECENT), row -> true, group, topic, marker)
                        .isEmpty()) {
            return;
        }
        int bits = (int) Math.max(BITS_MIN, Math.min(BITS_MAX, tableBytes.get(0) / TABLE_BYTES_PER_BIT));
        BitSet deliverable = new BitSet();
        boolean hasRead = listener.forEachDeliverable(record -> {
            requireOpen();
            InboxKeys keys = InboxKeys.of(record);
            deliverable.set(bitOf(keys.identity(), bits));
            deliverable.set(bitOf(keys.origin(), bits));
        });
        if (hasRead) {
            deleteOthers(deliverable, bits);
            database.execute(database.qualify(NOTE), group, topic, marker, group, topic, marker);
        }
    }

    private void deleteOthers(BitSet deliverable, int bits) throws SQLException {
        Origin last = InboxKeys.ofSweep(topic);
        for (List<Entry> page = pageAfter(last); !page.isEmpty(); page = pageAfter(last)) {
            List<Origin> gone = page.stream()
                    .filter(entry -> entry.isOld && !deliverable.get(bitOf(entry.key, bits)))
                    .map(Entry::key)
                    .toList();
            if (!gone.isEmpty()) {
                database.execute(
                        database.qualify(DELETE),
                        group,
                        topic,
                        gone.stream().mapToInt(Origin::partition).toArray(),
                        gone.stream().mapToLong(Origin::offset).toArray(),
                        gone.stream().mapToLong(Origin::timestamp).toArray());
            }
            last = page.get(page.size() - 1).key;
        }
    }

    private List<Entry> pageAfter(Origin last) throws SQLException {
        requireOpen();
        Object[] values = {group, topic, last.partition(), last.offset(), last.timestamp(), PAGE_ROWS};
        return database.query(
                database.qualify(PAGE),
                row -> new Entry(new Origin(topic, row.getInt(1), row.getLong(2), row.getLong(3)), row.getBoolean(4)),
                values);
    }

    private void requireOpen() {
        if (isCancelled.getAsBoolean()) {
            throw new CancellationException("the inbox is closed");
        }
    }

    private int bitOf(Origin key, int bits) {
        long hash = mix(salt + key.topic().hashCode());
        return Math.floorMod(mix(mix(mix(hash + key.partition()) + key.offset()) + key.timestamp()), bits);
    }

    private static long mix(long value) {
        long product = (value ^ (value >>> 32)) * 0x9E3779B97F4A7C15L;
        return product ^ (product >>> 29);
    }
}
