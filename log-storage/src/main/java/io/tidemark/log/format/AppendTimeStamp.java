package io.tidemark.log.format;

import static java.nio.ByteOrder.BIG_ENDIAN;

import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The header fields that a leader rewrites for append time: timestamp type, maximum timestamp and checksum. Readers
 * apply the maximum timestamp to every record. The source batch is not modified. Not thread-safe.
 */
public final class AppendTimeStamp {
    private static final int FROM = BatchDescriptor.ATTRIBUTES;
    private static final int TO = BatchDescriptor.PRODUCER_ID;

    private final byte[] head = new byte[TO - FROM];
    private final ByteBuffer view = ByteBuffer.wrap(head);
    private int crc;

    public AppendTimeStamp() {}

    /**
     * Makes the stamp of a batch.
     *
     * @param batch the buffer that holds it, not a mapped file
     */
    public AppendTimeStamp of(DirectBuffer batch, int index, int length, long timeMs, BatchChecksum checksum) {
        batch.getBytes(index + FROM, head);
        final int attributes = BatchDescriptor.attributes(batch, index) | BatchDescriptor.TIMESTAMP_TYPE_MASK;
        view.putShort(0, (short) attributes);
        view.putLong(BatchDescriptor.MAX_TIMESTAMP - FROM, timeMs);
        crc = checksum.sum(head, batch, index + TO, length - TO);
        return this;
    }

    public void store(MutableDirectBuffer target, int index) {
        target.putInt(index + BatchDescriptor.CRC, crc, BIG_ENDIAN);
        target.putBytes(index + FROM, head);
    }
}
