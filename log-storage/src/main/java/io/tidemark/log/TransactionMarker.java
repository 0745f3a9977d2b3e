package io.tidemark.log;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The control record that ends a producer's transaction in one log.
 *
 * @param producerId the producer of the transaction
 * @param producerEpoch the producer's epoch when the transaction ended
 * @param commits whether the records count; otherwise they are aborted
 * @param number counts the producer's transactions. A marker written by Kafka has its coordinator's epoch here
 * @param firstOffset the first offset of the transaction in this log, or -1 for a marker written by Kafka. Earlier
 *     records of the producer that have no marker of their own have lost it, and count as aborted
 */
public record TransactionMarker(long producerId, short producerEpoch, boolean commits, int number, long firstOffset) {
    /** The capacity that a builder needs for {@link #build}. */
    public static final int BATCH_BYTES_MAX = 256;

    private static final short ABORT = 0;
    private static final short COMMIT = 1;
    private static final int KEY_BYTES = 2 * Short.BYTES;
    private static final int NUMBER = Short.BYTES;
    private static final int FIRST_OFFSET = NUMBER + Integer.BYTES;
    private static final int VALUE_BYTES = FIRST_OFFSET + Long.BYTES;

    /**
     * Returns the marker in a batch, or null if it has none.
     *
     * @throws InvalidBatchException if the batch is corrupt, and is or may have been a control batch
     */
    public static @Nullable TransactionMarker of(RecordBatch batch) {
        if (batch.isControl() || (batch.isTransactional() && batch.baseSequence() < 0)) {
            batch.ensureValid();
        }
        // Compaction by Kafka leaves empty control batches.
        final RecordCursor record = batch.isControl() && batch.recordCount() > 0 ? batch.streamRecords() : null;
        if (record == null || !record.next() || record.keyLength() < KEY_BYTES) {
            return null;
        }
        final DirectBuffer bytes = record.buffer();
        final short type = bytes.getShort(record.keyOffset() + Short.BYTES, ByteOrder.BIG_ENDIAN);
        if (type != ABORT && type != COMMIT) {
            return null;
        }
        final int length = record.valueLength();
        return new TransactionMarker(
                batch.producerId(),
                batch.producerEpoch(),
                type == COMMIT,
                length < FIRST_OFFSET ? 0 : bytes.getInt(record.valueOffset() + NUMBER, ByteOrder.BIG_ENDIAN),
                length < VALUE_BYTES ? -1 : bytes.getLong(record.valueOffset() + FIRST_OFFSET, ByteOrder.BIG_ENDIAN));
    }

    /** Builds the marker's batch. The builder keeps the transactional and control flags. */
    public void build(BatchBuilder builder, long timestamp) {
        builder.transactional(true).control(true).reset();
        builder.append(
                timestamp,
                ByteBuffer.allocate(KEY_BYTES)
                        .putShort(Short.BYTES, commits ? COMMIT : ABORT)
                        .array(),
                ByteBuffer.allocate(VALUE_BYTES)
                        .putInt(NUMBER, number)
                        .putLong(FIRST_OFFSET, firstOffset)
                        .array());
        builder.build(producerId, producerEpoch, -1);
    }
}
