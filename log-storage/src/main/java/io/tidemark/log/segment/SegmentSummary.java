package io.tidemark.log.segment;

import io.tidemark.log.format.BatchDescriptor;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a closed segment's time index without rebuilding it: an
 * entry of a time index is a claim about all batches before it, which no single batch can confirm. The summary
 * belongs to the segment if the last batch is the one it names and ends where the segment ends. Layout of the file,
 * which Kafka does not have, big-endian:
 *
 * <pre>
 *   0             4               8                  12            16
 *  +-------------+---------------+------------------+-------------+-----------------+
 *  | version (4) | sizeBytes (4) | lastPosition (4) | lastCrc (4) | lastOffset (8)  |
 *  +-------------+---------------+------------------+-------------+-----------------+
 *   24                 32                 36        40
 *  +------------------+------------------+---------+
 *  | maxTimestamp (8) | timeIndexCrc (4) | crc (4) |
 *  +------------------+------------------+---------+
 * </pre>
 *
 * <p>The last field is the CRC32C of the bytes before it. An empty segment has no last batch: the three fields are 0, 0
 * and -1.
 *
 * @param sizeBytes size of the segment, or of the flushed prefix of an active one
 * @param lastPosition where the last batch begins
 * @param lastCrc checksum that the last batch carries
 * @param lastOffset last offset of the last batch, -1 when there is none
 * @param maxTimestamp greatest timestamp of all batches, -1 when there is none
 * @param timeIndexCrc CRC32C of the bytes of the time index
 */
record SegmentSummary(
        int sizeBytes, int lastPosition, int lastCrc, long lastOffset, long maxTimestamp, int timeIndexCrc) {
    /** Bytes of the file. */
    static final int BYTES = 40;

    private static final int VERSION = 1;

    /** Summarizes the batches up to the one with this header. */
    static SegmentSummary endingWith(DirectBuffer header, int position, long maxTimestamp, int timeIndexCrc) {
        final int end = (int) (position + BatchDescriptor.sizeInBytes(header, 0));
        final int crc = header.getInt(BatchDescriptor.CRC, java.nio.ByteOrder.BIG_ENDIAN);
        return new SegmentSummary(
                end, position, crc, BatchDescriptor.lastOffset(header, 0), maxTimestamp, timeIndexCrc);
    }

    static int crcOf(ByteBuffer bytes) {
        final CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }

    /** Returns whether the header at {@code lastPosition} is that of the last batch that was summarized. */
    boolean endsWith(DirectBuffer header) {
        return sizeBytes == 0
                || (BatchDescriptor.sizeInBytes(header, 0) == sizeBytes - lastPosition
                        && BatchDescriptor.lastOffset(header, 0) == lastOffset
                        && header.getInt(BatchDescriptor.CRC, java.nio.ByteOrder.BIG_ENDIAN) == lastCrc);
    }

    ByteBuffer encode() {
        final ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        bytes.putInt(VERSION).putInt(sizeBytes).putInt(lastPosition).putInt(lastCrc);
        bytes.putLong(lastOffset).putLong(maxTimestamp).putInt(timeIndexCrc);
        return bytes.putInt(crcOf(bytes.duplicate().flip())).flip();
    }

    /**
     * Reads the bytes of a file.
     *
     * @return the summary; null when it is corrupt or of another version
     */
    static @Nullable SegmentSummary decode(ByteBuffer bytes) {
        if (bytes.remaining() != BYTES
                || crcOf(bytes.duplicate().limit(BYTES - Integer.BYTES)) != bytes.getInt(BYTES - Integer.BYTES)
                || bytes.getInt() != VERSION) {
            return null;
        }
        final SegmentSummary summary = new SegmentSummary(
                bytes.getInt(), bytes.getInt(), bytes.getInt(), bytes.getLong(), bytes.getLong(), bytes.getInt());
        final boolean isPossible = summary.lastPosition >= 0
                && (summary.sizeBytes == 0
                        || summary.lastPosition <= summary.sizeBytes - BatchDescriptor.HEADER_LENGTH);
        return isPossible ? summary : null;
    }
}
