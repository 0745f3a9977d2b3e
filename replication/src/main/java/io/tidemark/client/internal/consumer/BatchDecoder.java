package io.tidemark.client.internal.consumer;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.memory.Buffers;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/** The batch that a consumer is delivering, with the memory for its copy and its decompressed records. */
final class BatchDecoder {
    /** An estimate of a codec's own state. */
    private static final int CODEC_BYTES = 64 * 1024;

    /** The size up to which a batch keeps each of its buffers for reuse. */
    private static final int REUSED_BYTES_MAX = 1024 * 1024;

    private final RecordBatch batch = new RecordBatch();
    private final MutableDirectBuffer copy = Buffers.empty();
    private final CurrentRecord view = new CurrentRecord();
    private @Nullable FetchedChunk unfinished;
    private @Nullable RecordCursor cursor;
    private int packedBytes;
    private int windowBytes;

    RecordBatch batch() {
        return batch;
    }

    CurrentRecord view() {
        return view;
    }

    void wrap(FetchedChunk chunk) {
        batch.wrap(chunk.buffer(), chunk.readIndex(), chunk.length() - chunk.readIndex());
    }

    /** Copies the next batch out of a segment, so that the lease can end while the handler blocks. */
    boolean copy(FetchedChunk chunk) {
        if (!chunk.pin()) {
            return false;
        }
        try {
            wrap(chunk);
            final int size = batch.sizeInBytes();
            if (copy.capacity() < size) {
                copy.wrap(new byte[ChunkBuffers.capacityFor(size)]);
            }
            copy.putBytes(0, chunk.buffer(), chunk.readIndex(), size);
            batch.wrap(copy, 0, size);
            return true;
        } finally {
            chunk.unpin();
        }
    }

    RecordCursor records() {
        if (batch.isCompressed()) {
            packedBytes = Math.max(packedBytes, batch.sizeInBytes());
        }
        final RecordCursor records = batch.streamRecords();
        cursor = records;
        return records;
    }

    /** Frees what only a finished batch needed, and updates {@link #retainedBytes}. */
    private void settle() {
        if (packedBytes > 0) {
            if (unfinished == null) {
                batch.trim();
                packedBytes = Math.min(packedBytes, REUSED_BYTES_MAX);
            }
            final int window = cursor == null ? 0 : cursor.buffer().capacity();
            windowBytes = Math.max(Math.min(windowBytes, REUSED_BYTES_MAX), window);
        }
    }

    /** Remembers where a poll ended, so that the next need not check or decompress the batch again. */
    void suspend(FetchedChunk chunk) {
        unfinished = chunk;
    }

    /** Returns the cursor that was suspended in this chunk, if any. */
    @Nullable
    RecordCursor resume(FetchedChunk chunk) {
        final RecordCursor found = unfinished == chunk ? cursor : null;
        unfinished = null;
        return found;
    }

    long retainedBytes() {
        return (long) copy.capacity() + packedBytes + windowBytes + (packedBytes > 0 ? CODEC_BYTES : 0);
    }

    /** Keeps a consumer's decoder between polls, if the client's budget allows that. Thread-safe. */
    static final class Slot {
        private final PrefetchBudget budget;
        private @Nullable BatchDecoder kept;
        private boolean idle;
        private boolean closed;

        Slot(PrefetchBudget budget) {
            this.budget = budget;
        }

        synchronized BatchDecoder take() {
            final BatchDecoder decoder = kept;
            forget();
            return decoder == null ? new BatchDecoder() : decoder;
        }

        synchronized void offer(BatchDecoder decoder) {
            idle = false;
            decoder.settle();
            if (!closed && (decoder.retainedBytes() == 0 || budget.tryKeepDecoder(decoder.retainedBytes()))) {
                kept = decoder;
            } else {
                decoder.batch.trim();
            }
        }

        /** Drops a decoder with buffers if it was not used since the previous call. */
        synchronized void dropIfIdle() {
            if (idle && kept != null && kept.retainedBytes() > 0) {
                drop();
            }
            idle = true;
        }

        synchronized void close() {
            closed = true;
            drop();
        }

        private void drop() {
            if (kept != null) {
                kept.batch.trim();
            }
            forget();
        }

        private void forget() {
            if (kept != null && kept.retainedBytes() > 0) {
                budget.releaseDecoder(kept.retainedBytes());
            }
            kept = null;
        }
    }
}
