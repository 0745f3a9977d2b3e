package io.tidemark.jdbc;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter.Origin;
import io.tidemark.client.OutboxId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a record's rows in {@code tidemark_inbox}. The table has only the columns of an origin, and the role may
 * be unable to add one, so a negative partition marks the other kinds of rows.
 *
 * <p>An origin does not identify a record, because a new cluster uses the offsets again and an application can set
 * equal timestamps. But releases up to 0.9 know a record without an id by nothing else, and 0.7 any record.
 *
 * @param identity the row of the record's id, or else of its checksum
 * @param origin where the record was first stored. It gets a row only if the record has no id
 */
record InboxKeys(Origin identity, Origin origin) {
    private static final int ID = -1;

    /** The row of a checksum has this partition, less that of the origin. */
    private static final int FIRST_CHECKSUM = -2;

    private static final int SWEEP = Integer.MIN_VALUE;

    static InboxKeys of(ConsumedRecord record) {
        Origin origin = Origin.of(record);
        Origin identity = OutboxId.of(record)
                .map(OutboxId::value)
                .map(id -> new Origin(origin.topic(), ID, id.getMostSignificantBits(), id.getLeastSignificantBits()))
                .orElseGet(() -> withChecksum(origin, checksum(record.key(), record.value())));
        return new InboxKeys(identity, origin);
    }

    /** The timestamp's column has a hash of the origin's timestamp in its upper half, and the checksum in its lower. */
    static Origin withChecksum(Origin origin, long checksum) {
        long hash = (int) (origin.timestamp() ^ (origin.timestamp() >>> 32));
        return new Origin(
                origin.topic(), FIRST_CHECKSUM - origin.partition(), origin.offset(), (hash << 32) | checksum);
    }

    /** Returns the key of the row that expires when a topic is due for its next {@link InboxSweep}. */
    static Origin ofSweep(String topic) {
        return new Origin(topic, SWEEP, 0, 0);
    }

    boolean hasId() {
        return identity.partition() == ID;
    }

    private static long checksum(byte @Nullable [] key, byte @Nullable [] value) {
        CRC32C crc = new CRC32C();
        for (byte[] part : Arrays.asList(key, value)) {
            crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, part == null ? -1 : part.length));
            crc.update(part == null ? new byte[0] : part);
        }
        return crc.getValue();
    }
}
