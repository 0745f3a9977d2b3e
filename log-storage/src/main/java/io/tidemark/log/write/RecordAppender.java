package io.tidemark.log.write;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.thread.Headroom;
import org.jspecify.annotations.Nullable;

/**
 * Builds batches of one record and appends them, for a log that is used without a broker. The batch is built in memory
 * that is reused, and copied once. Owned by the log's owner, or guarded by its lock.
 */
public final class RecordAppender {
    private final LogContext context;
    private final LogAppender appender;
    /** Created on first use, since the logs of a broker do not need it. */
    private @Nullable SingleRecordEncoder encoder;

    public RecordAppender(LogOwners owners, LogAppender appender) {
        context = owners.context();

        this.appender = appender;
        // Now, because the first append may come with too little stack to initialize its classes.
        encoder = context.isStandalone() ? new SingleRecordEncoder() : null;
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
        final long nowMs = context.storeClock().wallClock().time();
        if (Math.max(0L, keyLength) + Math.max(0L, valueLength) <= SingleRecordEncoder.PAYLOAD_MAX && nowMs >= 0) {
            if (encoder == null) {
                // A class whose initializer overflows the stack is unusable from then on.
                Headroom.requireStack();
                encoder = new SingleRecordEncoder();
            }
            return appender.appendSingle(encoder, encoder.encode(nowMs, key, value), nowMs);
        }
        final BatchBuilder batch = builderFor(keyLength, valueLength);
        batch.append(nowMs, key, value);
        final long offset = append(batch);
        context.store().builders().giveBack(batch);
        return offset;
    }

    public long append(BatchBuilder batch) {
        return appender.appendBuilt(batch.buffer(), batch.build(-1, (short) -1, -1));
    }

    private BatchBuilder builderFor(int keyLength, int valueLength) {
        final long needed = BatchDescriptor.HEADER_LENGTH + BatchBuilder.sizeBound(keyLength, valueLength);

        if (needed > Integer.MAX_VALUE || (long) keyLength + valueLength > context.batchBytesMax()) {
            throw new InvalidBatchException("record is too large: log=" + context.partition() + ", keyLength="
                    + keyLength + ", valueLength=" + valueLength + ", batchBytesMax="
                    + context.batchBytesMax() + "; nothing was stored, split it or raise the limit");
        }
        return context.store().builders().take((int) needed);
    }
}
