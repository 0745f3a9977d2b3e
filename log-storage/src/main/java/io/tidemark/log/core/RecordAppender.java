package io.tidemark.log.core;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.format.BatchDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * Builds batches of one record and appends them, for a log that is used without a broker. The batch is built in memory
 * that is kept, and copied once. Owned by the log's owner, or guarded by its lock.
 */
public final class RecordAppender {
    private static final int CAPACITY_MIN = 4096;

    private final LogState state;
    private final LogAppender appender;
    private BatchBuilder builder = new BatchBuilder(CAPACITY_MIN);

    public RecordAppender(LogState state, LogAppender appender) {
        this.state = state;
        this.appender = appender;
    }

    /**
     * Appends a record.
     *
     * @param key null when it has none
     * @param value null when it has none
     */
    public long append(byte @Nullable [] key, byte @Nullable [] value) {
        final int keyLength = key == null ? -1 : key.length;
        final int valueLength = value == null ? -1 : value.length;
        builder.reset();
        if (!builder.hasRoomFor(keyLength, valueLength)) {
            final long needed = BatchDescriptor.HEADER_LENGTH + BatchBuilder.sizeBound(keyLength, valueLength);
            // Checked before allocating, because the builder is kept.
            if (needed > Integer.MAX_VALUE || (long) keyLength + valueLength > state.batchBytesMax()) {
                throw new InvalidBatchException("record is too large: log=" + state.partition() + ", keyLength="
                        + keyLength + ", valueLength=" + valueLength + ", batchBytesMax="
                        + state.batchBytesMax() + "; nothing was stored, split it or raise the limit");
            }
            builder = new BatchBuilder((int) needed);
        }
        builder.append(state.storeClock().wallClock().time(), key, value);
        return append(builder);
    }

    public long append(BatchBuilder batch) {
        final int length = batch.build(-1, (short) -1, -1);
        return appender.appendBuilt(batch.buffer(), length);
    }
}
