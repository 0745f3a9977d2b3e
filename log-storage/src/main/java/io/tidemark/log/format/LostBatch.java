package io.tidemark.log.format;

import static java.nio.ByteOrder.BIG_ENDIAN;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;

/**
 * The batch that salvage stores in place of offsets whose records were lost. It has no records, like those that
 * compaction leaves, so the offsets stay consecutive and Kafka reads the segment. Its first sequence, which has no
 * other meaning without a producer id, tells it from the others.
 */
public final class LostBatch {
    /** "LOST" in ASCII. */
    private static final int MARK = 0x4C4F5354;

    private LostBatch() {}

    /** Whether the batch whose header begins at {@code index} stands for lost records. */
    public static boolean is(DirectBuffer buffer, int index) {
        return BatchDescriptor.recordCount(buffer, index) == 0
                && buffer.getInt(index + BatchDescriptor.BASE_SEQUENCE, BIG_ENDIAN) == MARK
                && buffer.getLong(index + BatchDescriptor.PRODUCER_ID, BIG_ENDIAN) == -1;
    }

    /** Encodes the batch for the offsets from {@code baseOffset} up to {@code endOffset}, exclusive. */
    public static byte[] encode(long baseOffset, long endOffset, int leaderEpoch) {
        return encode(baseOffset, endOffset, leaderEpoch, MARK);
    }

    /** Encodes a batch without records for offsets that compaction has removed. Nothing is lost with them. */
    public static byte[] encodeEmpty(long baseOffset, long endOffset, int leaderEpoch) {
        return encode(baseOffset, endOffset, leaderEpoch, -1);
    }

    private static byte[] encode(long baseOffset, long endOffset, int leaderEpoch, int baseSequence) {
        final byte[] bytes = new byte[BatchDescriptor.HEADER_LENGTH];
        final ByteBuffer batch = ByteBuffer.wrap(bytes)
                .putLong(BatchDescriptor.BASE_OFFSET, baseOffset)
                .putInt(BatchDescriptor.LENGTH, bytes.length - BatchDescriptor.LENGTH_OVERHEAD)
                .putInt(BatchDescriptor.LEADER_EPOCH, leaderEpoch)
                .put(BatchDescriptor.MAGIC, BatchDescriptor.MAGIC_VALUE)
                .putInt(BatchDescriptor.LAST_OFFSET_DELTA, Math.toIntExact(endOffset - 1 - baseOffset))
                .putLong(BatchDescriptor.BASE_TIMESTAMP, BatchDescriptor.NO_TIMESTAMP)
                .putLong(BatchDescriptor.MAX_TIMESTAMP, BatchDescriptor.NO_TIMESTAMP)
                .putLong(BatchDescriptor.PRODUCER_ID, -1)
                .putShort(BatchDescriptor.PRODUCER_EPOCH, (short) -1)
                .putInt(BatchDescriptor.BASE_SEQUENCE, baseSequence);
        final CRC32C crc = new CRC32C();
        crc.update(bytes, BatchDescriptor.ATTRIBUTES, bytes.length - BatchDescriptor.ATTRIBUTES);
        batch.putInt(BatchDescriptor.CRC, (int) crc.getValue());
        return bytes;
    }
}
