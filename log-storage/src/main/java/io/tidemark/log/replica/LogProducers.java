package io.tidemark.log.replica;

import io.tidemark.log.LogFeature;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.replica.shared.AppendRules;
import io.tidemark.log.replica.shared.ProducerHandler;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.write.GuardedWrites;
import io.tidemark.log.write.SnapshotFiles;
import java.io.IOException;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What a broker needs for the producers of a log, mainly to save and restore the state of the idempotent ones. The
 * caller maintains the producer table and schedules a snapshot when one {@linkplain #isWantedAt is due} and before
 * closing. A replay reads only the newest snapshot that matches the log, and the batches after it.
 *
 * <p>A snapshot that is missing, corrupt, from a divergent log or written by Kafka only causes more batches to be read.
 *
 * <p><b>Threading.</b> For the owner thread, or the opening thread before there is an owner.
 */
public final class LogProducers {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogReader reader;
    private final SnapshotFiles files;
    private final GuardedWrites writes;

    LogProducers(LogOwners owners, LogReader reader, SnapshotFiles files, GuardedWrites writes) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();

        this.reader = reader;
        this.files = files;
        this.writes = writes;
    }

    /**
     * Like {@link ReplicaLog#append(DirectBuffer, int, int, int, AppendRules)}, for a producer that has chosen the
     * offsets. Some or all of the batch's offsets may have no record, as after a compaction.
     *
     * @return the base offset
     */
    public long appendWithGaps(DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules) {
        return writes.appendWithGaps(batch, index, length, leaderEpoch, Objects.requireNonNull(rules, "rules"));
    }

    /**
     * Replays the producer batches and markers in the snapshot, then those after it. If an earlier release wrote the
     * snapshot and may have left out transactions, those are replayed from the log start.
     *
     * @return the offset from which the log was read
     * @throws StorageException if a read fails or the log is corrupt
     */
    public long replay(ProducerHandler handler) {
        final long start = segments.view().startOffset();
        final ProducerSnapshot snapshot = newestSnapshot(start);
        final long coveredEnd = snapshot == null ? start : snapshot.offset();
        final boolean isIncomplete = snapshot != null && snapshot.mayLackTransactions();
        final boolean[] hasTransactions = {snapshot != null && snapshot.hasTransactionalProducer()};
        if (snapshot != null) {
            snapshot.forEach(isIncomplete ? withoutTransactionsFrom(start, handler) : handler);
        }
        final long from = isIncomplete ? start : coveredEnd;
        reader.forEachBatch(from, Long.MAX_VALUE, batch -> {
            hasTransactions[0] |= BatchDescriptor.isOfOwnTransaction(batch.buffer(), batch.index());
            replay(batch, handler, batch.nextOffset() <= coveredEnd);
        });
        if (hasTransactions[0]) {
            recordTransactions();
        }
        return from;
    }

    private static void replay(RecordBatch batch, ProducerHandler handler, boolean isInSnapshot) {
        final TransactionMarker marker = TransactionMarker.of(batch);
        if (marker != null) {
            handler.onMarker(marker.producerId(), marker.producerEpoch(), marker.number());
        } else if (batch.producerId() >= 0 && !batch.isControl()) {
            if (batch.isTransactional() && batch.recordCount() > 0) {
                handler.onTransactionalBatch(
                        batch.producerId(), batch.producerEpoch(), batch.baseOffset(), batch.maxTimestamp());
            }
            if (!isInSnapshot) {
                handler.onBatch(
                        batch.producerId(),
                        batch.producerEpoch(),
                        batch.baseSequence(),
                        batch.baseOffset(),
                        batch.nextOffset(),
                        batch.maxTimestamp());
            }
        }
    }

    /** Leaves out the open transactions that the log itself shows. The rest may be about deleted records. */
    private static ProducerHandler withoutTransactionsFrom(long start, ProducerHandler handler) {
        return new ProducerHandler() {
            @Override
            public void onBatch(long id, short epoch, int baseSequence, long baseOffset, long nextOffset, long time) {
                handler.onBatch(id, epoch, baseSequence, baseOffset, nextOffset, time);
            }

            @Override
            public void onTransactionalBatch(long producerId, short epoch, long baseOffset, long timestamp) {
                if (baseOffset < start) {
                    handler.onTransactionalBatch(producerId, epoch, baseOffset, timestamp);
                }
            }

            @Override
            public void onMarker(long producerId, short epoch, int number) {
                handler.onMarker(producerId, epoch, number);
            }
        };
    }

    /** Release 0.4 stored transactions without listing the feature. */
    private void recordTransactions() {
        try {
            context.callbacks().recordFeature(LogFeature.TRANSACTIONS);
        } catch (final IOException e) {
            // The log must open on a full disk. Its next transactional batch repeats the write, or is rejected.
            Warnings.ofLog("the data directory is not yet protected from releases without transactions: log="
                    + context.partition() + ", cause=" + e + "; check the disk, and restart");
        }
    }

    private @Nullable ProducerSnapshot newestSnapshot(long start) {
        // The flush lock excludes truncation and retention, and the monitor the writing of snapshots.
        synchronized (status.flushLock()) {
            synchronized (files) {
                final long end = segments.view().endOffset();
                files.forgetAbove(end);
                for (final long offset : files.between(start, end)) {
                    final ProducerSnapshot snapshot = files.read(offset);
                    if (snapshot != null && isProven(snapshot, offset)) {
                        // An incomplete snapshot must be replaced even if the log does not grow.
                        if (!snapshot.mayLackTransactions()) {
                            files.markRead(offset);
                        }
                        return snapshot;
                    }
                }
            }
        }
        return null;
    }

    private boolean isProven(ProducerSnapshot snapshot, long offset) {
        final boolean[] isProven = {false};
        forBatchBefore(offset, batch -> isProven[0] = snapshot.isBehind(batch.leaderEpoch(), checksumOf(batch)));
        return isProven[0];
    }

    private static int checksumOf(RecordBatch batch) {
        return batch.buffer().getInt(batch.index() + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN);
    }

    /** The batch that ends with an offset; there is none after a gap and at the log start. */
    private void forBatchBefore(long offset, Consumer<RecordBatch> handler) {
        reader.forEachBatch(offset - 1, offset, batch -> {
            if (batch.nextOffset() == offset) {
                handler.accept(batch);
            }
        });
    }

    /**
     * Returns whether a snapshot is due before a batch, because that batch starts a segment, or because the segment has
     * grown by 1 to 4 MiB since the last snapshot, and by at least 32 times that snapshot's size.
     *
     * @param baseOffset the base offset of a batch that was just appended
     * @return false for the first batch of the log
     */
    public boolean isWantedAt(long baseOffset) {
        return (baseOffset == segments.view().active().baseOffset() || files.isDue())
                && baseOffset > segments.view().startOffset();
    }

    /**
     * Schedules a snapshot to be written by maintenance or on close. It may replace a pending one. Has no effect if the
     * newest snapshot is at this offset.
     *
     * @param offset the exclusive end of the batches that the table covers, at most the log end offset
     * @param table passes each retained batch to the given handler, in order for each producer
     */
    public void scheduleSnapshot(long offset, Consumer<ProducerHandler> table) {
        final LogView view = segments.view();
        if (offset <= view.startOffset() || offset > view.endOffset() || files.isNewestAt(offset)) {
            // A snapshot is verified by the preceding batch, which is absent at the log start and unreadable while
            // buffered.
            return;
        }
        forBatchBefore(offset, batch -> {
            final ProducerSnapshot.Builder builder = new ProducerSnapshot.Builder();
            table.accept(builder);
            files.schedule(builder.build(offset, batch.leaderEpoch(), checksumOf(batch)));
        });
    }
}
