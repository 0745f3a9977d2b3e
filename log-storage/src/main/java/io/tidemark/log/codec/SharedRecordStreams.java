package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordSummaryHandler;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordFields;
import java.lang.ref.WeakReference;
import java.nio.ByteOrder;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.agrona.DirectBuffer;

/**
 * Walks batches with streams that all logs of the JVM share, so memory grows with the threads that are inside a call,
 * not with logs or with all threads. Idle streams are weakly referenced, so the garbage collector frees them.
 * Thread-safe.
 */
public final class SharedRecordStreams {
    private static final Queue<WeakReference<RecordStream>> IDLE = new ArrayBlockingQueue<>(16);
    /** Applies to new batches only: whatever was stored must stay readable. */
    private static final int HISTORY_MAX = (int)
            Math.min(Compression.DECOMPRESSED_BYTES_MAX, Runtime.getRuntime().maxMemory() / 8);

    private SharedRecordStreams() {}

    /** Receives the records of a batch without their content. */
    @FunctionalInterface
    public interface Visitor {
        /** Returns whether to stop. */
        boolean isFound(long offset, long timestamp);
    }

    /** Applies {@code BatchValidator}'s checks of records and keys to a new compressed batch. */
    public static BatchDefect check(DirectBuffer batch, int index, int size, boolean requiresKeys) {
        final RecordStream stream = acquire();
        try {
            stream.open(batch, index, size, HISTORY_MAX);
            final long baseTimestamp = baseTimestamp(batch, index);
            long maxTimestamp = BatchDescriptor.NO_TIMESTAMP;
            while (stream.hasNext()) {
                final BatchDefect defect = stream.orLeftInBatch(stream.skim());
                if (defect != BatchDefect.NONE) {
                    return defect;
                }
                final long timestamp = baseTimestamp + stream.record().timestampDelta();
                if (timestamp < BatchDescriptor.NO_TIMESTAMP) {
                    return BatchDefect.BAD_TIMESTAMP;
                }
                if (requiresKeys && stream.record().keyLength() < 0) {
                    return BatchDefect.NO_KEY;
                }
                maxTimestamp = Math.max(maxTimestamp, timestamp);
            }
            return maxTimestamp == BatchDescriptor.maxTimestamp(batch, index)
                    ? BatchDefect.NONE
                    : BatchDefect.BAD_TIMESTAMP;
        } finally {
            release(stream);
        }
    }

    /** Returns the offset of the first record that the visitor finds, or -1. Throws if the records are malformed. */
    public static long find(DirectBuffer batch, int index, int size, Visitor visitor) {
        final boolean isAppendTime = BatchDescriptor.isAppendTime(batch, index);
        final long time = isAppendTime ? BatchDescriptor.maxTimestamp(batch, index) : baseTimestamp(batch, index);
        final long baseOffset = BatchDescriptor.baseOffset(batch, index);
        final RecordStream stream = acquire();
        try {
            stream.open(batch, index, size);
            while (stream.hasNext()) {
                requireValid(stream.skim(), stream, baseOffset);
                final long offset = baseOffset + stream.record().offsetDelta();
                if (visitor.isFound(
                        offset, isAppendTime ? time : time + stream.record().timestampDelta())) {
                    return offset;
                }
            }
            return -1;
        } finally {
            release(stream);
        }
    }

    /** Passes the records of a new batch to a handler. Throws at the first malformed one. */
    public static void summarize(DirectBuffer batch, int index, int size, RecordSummaryHandler handler) {
        final long baseTimestamp = baseTimestamp(batch, index);
        final RecordStream stream = acquire();
        try {
            stream.open(batch, index, size, HISTORY_MAX);
            while (stream.hasNext()) {
                final int bytes = stream.nextSize();
                requireValid(stream.skim(), stream, BatchDescriptor.baseOffset(batch, index));
                final RecordFields record = stream.record();
                handler.onRecord(baseTimestamp + record.timestampDelta(), record.keyLength() >= 0, bytes);
            }
        } finally {
            release(stream);
        }
    }

    private static void requireValid(BatchDefect ofRecord, RecordStream stream, long baseOffset) {
        final BatchDefect defect = stream.orLeftInBatch(ofRecord);
        if (defect != BatchDefect.NONE) {
            throw new InvalidBatchException("malformed record: " + defect.text() + ", baseOffset=" + baseOffset
                    + "; the batch is malformed or corrupt");
        }
    }

    private static long baseTimestamp(DirectBuffer batch, int index) {
        return batch.getLong(index + BatchDescriptor.BASE_TIMESTAMP, ByteOrder.BIG_ENDIAN);
    }

    private static RecordStream acquire() {
        for (WeakReference<RecordStream> idle = IDLE.poll(); idle != null; idle = IDLE.poll()) {
            final RecordStream stream = idle.get();
            if (stream != null) {
                return stream;
            }
        }
        return new RecordStream(new RecordFields());
    }

    private static void release(RecordStream stream) {
        stream.close();
        IDLE.offer(new WeakReference<>(stream));
    }
}
