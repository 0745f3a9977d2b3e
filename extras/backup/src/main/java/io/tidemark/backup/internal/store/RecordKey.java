package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The key of a record of the journal, whose value is a point or else a chunk.
 *
 * @param lastPoint the offset of the last point before the record, or -1
 * @param chunk null for a point
 */
public record RecordKey(long lastPoint, @Nullable Chunk chunk) {
    private static final byte VERSION = 1;
    private static final int POINT_BYTES = 9;
    private static final int CHUNK_BYTES = POINT_BYTES + 44;

    /**
     * Says which offsets of a partition a chunk covers. The chunk has their committed batches, and may be empty.
     *
     * @param copyId see {@link PartitionCopy#id}
     * @param toOffset exclusive
     */
    public record Chunk(UUID topicId, int partition, long copyId, long fromOffset, long toOffset) {}

    byte[] encode() {
        final ByteBuffer out = ByteBuffer.allocate(chunk == null ? POINT_BYTES : CHUNK_BYTES);
        out.put(VERSION).putLong(lastPoint);
        if (chunk != null) {
            out.putLong(chunk.topicId.getMostSignificantBits())
                    .putLong(chunk.topicId.getLeastSignificantBits())
                    .putInt(chunk.partition)
                    .putLong(chunk.copyId)
                    .putLong(chunk.fromOffset)
                    .putLong(chunk.toOffset);
        }
        return out.array();
    }

    static RecordKey decode(byte @Nullable [] bytes, String location) {
        if (bytes == null || (bytes.length != POINT_BYTES && bytes.length != CHUNK_BYTES) || bytes[0] != VERSION) {
            throw new BackupException(
                    "the backup has a format that this release does not know: location=" + location
                            + "; use the release that wrote it, or a later one",
                    null);
        }
        final ByteBuffer in = ByteBuffer.wrap(bytes, 1, bytes.length - 1);
        final long lastPoint = in.getLong();
        if (!in.hasRemaining()) {
            return new RecordKey(lastPoint, null);
        }
        final UUID topicId = new UUID(in.getLong(), in.getLong());
        return new RecordKey(lastPoint, new Chunk(topicId, in.getInt(), in.getLong(), in.getLong(), in.getLong()));
    }
}
