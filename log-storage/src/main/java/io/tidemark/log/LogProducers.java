package io.tidemark.log;

import io.tidemark.log.core.LogReader;
import io.tidemark.log.core.LogState;
import io.tidemark.log.core.SnapshotFiles;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.recovery.ProducerSnapshot;
import io.tidemark.log.segment.LogView;
import java.io.IOException;
import java.nio.ByteOrder;
import java.util.function.Consumer;

/**
 * What a log holds of its idempotent producers, without reading all of it at each start: somebody keeps a table of
 * them, and leaves its content here when a segment begins and before the log is closed. The next start reads the newest
 * snapshot that the log proves, and the batches behind it.
 *
 * <p>A snapshot is a hint. One that is missing, damaged, of another branch of the log, or written by Kafka costs the
 * reading of more batches and nothing else.
 *
 * <p><b>Threading.</b> The log's owner, or who opened it before there is one.
 */
public final class LogProducers {
    private final LogState state;
    private final LogReader reader;
    private final SnapshotFiles files;

    /**
     * The producers of a log.
     *
     * @param state of the log
     * @param reader of the log
     */
    LogProducers(LogState state, LogReader reader) {
        this.state = state;
        this.reader = reader;
        this.files = new SnapshotFiles(state);
    }

    /**
     * Tells of the batches of all producers: those that a snapshot remembers, then each one behind it.
     *
     * @param handler is told; control batches are left out
     * @return the offset from which on batches were read
     * @throws StorageException when the disk cannot read or the log is damaged
     */
    public long replay(ProducerHandler handler) {
        final long from = replaySnapshot(handler);
        reader.forEachBatch(from, Long.MAX_VALUE, batch -> {
            if (batch.producerId() >= 0 && !batch.isControl()) {
                handler.onBatch(
                        batch.producerId(),
                        batch.producerEpoch(),
                        batch.baseSequence(),
                        batch.baseOffset(),
                        batch.nextOffset(),
                        batch.maxTimestamp());
            }
        });
        return from;
    }

    private long replaySnapshot(ProducerHandler handler) {
        final long start = state.view().startOffset();
        // Nobody truncates or deletes while the files are looked at.
        synchronized (state.flushLock()) {
            final long end = state.view().endOffset();
            files.forgetAbove(end);
            for (final long offset : files.between(start, end)) {
                final ProducerSnapshot snapshot = files.read(offset);
                if (snapshot != null && isProven(snapshot, offset)) {
                    snapshot.forEach(handler);
                    state.setSnapshotOffset(offset);
                    return offset;
                }
            }
        }
        return start;
    }

    private boolean isProven(ProducerSnapshot snapshot, long offset) {
        final boolean[] isProven = {false};
        forBatchBefore(offset, batch -> isProven[0] = snapshot.isBehind(batch.leaderEpoch(), checksumOf(batch)));
        return isProven[0];
    }

    /** The batch that ends with an offset; there is none behind a gap and at the log's start. */
    private void forBatchBefore(long offset, Consumer<RecordBatch> handler) {
        reader.forEachBatch(offset - 1, offset, batch -> {
            if (batch.nextOffset() == offset) {
                handler.accept(batch);
            }
        });
    }

    private static int checksumOf(RecordBatch batch) {
        return batch.buffer().getInt(batch.index() + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN);
    }

    /**
     * Whether a snapshot is wanted of what lies before a batch: the batch begins a segment.
     *
     * @param baseOffset of a batch that was just appended
     * @return false for the first batch of the log
     */
    public boolean isWantedAt(long baseOffset) {
        return baseOffset == state.view().active().baseOffset()
                && baseOffset > state.view().startOffset();
    }

    /**
     * Leaves a snapshot, which maintenance or closing the log writes. One that was left before and is not written yet
     * is given up. Nothing happens when the newest snapshot is of this offset.
     *
     * @param offset up to which the table has been told of all batches, at most the end of the log
     * @param table tells the handler that it is given of each batch that it remembers, those of one producer in their
     *     order
     */
    public void scheduleSnapshot(long offset, Consumer<ProducerHandler> table) {
        final LogView view = state.view();
        if (offset <= view.startOffset() || offset > view.endOffset() || offset == state.snapshotOffset()) {
            // At the log's start nothing could prove it; and what is only gathered yet cannot be read.
            return;
        }
        forBatchBefore(offset, batch -> {
            final ProducerSnapshot.Builder builder = new ProducerSnapshot.Builder();
            table.accept(builder);
            state.setPendingSnapshot(builder.build(offset, batch.leaderEpoch(), checksumOf(batch)));
            state.setSnapshotOffset(offset);
        });
    }

    /**
     * The former name of {@link #scheduleSnapshot}.
     *
     * @deprecated use {@link #scheduleSnapshot}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public void leave(long offset, Consumer<ProducerHandler> table) {
        scheduleSnapshot(offset, table);
    }

    /**
     * Writes the snapshot that was left, if there is one. The maintenance thread, or who closes the log.
     *
     * @return the number of things done
     * @throws IOException when it cannot be written
     */
    int write() throws IOException {
        if (!state.hasPendingSnapshot()) {
            return 0;
        }
        synchronized (state.flushLock()) {
            // Taken under the lock: a truncation takes away what it makes wrong.
            final ProducerSnapshot snapshot = state.takePendingSnapshot();
            if (snapshot == null) {
                return 0;
            }
            files.write(snapshot);
            return 1;
        }
    }
}
