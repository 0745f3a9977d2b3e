package io.tidemark.backup.internal.write;

import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.Journal;
import io.tidemark.backup.internal.store.LastBatch;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.RecordKey;
import io.tidemark.client.Client;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.MissedTombstonesException;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Extends copies up to given offsets. Each reply of a leader becomes a chunk with its committed batches, unchanged.
 * Markers and aborted batches are left out. Single use.
 */
final class Copier implements BatchReader.Handler, AutoCloseable {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long QUIET_AT_END_NS = TimeUnit.SECONDS.toNanos(2);
    /** However long the interval is, an open transaction delays the point of the other partitions no longer. */
    private static final long QUIET_NS_MAX = TimeUnit.MINUTES.toNanos(1);

    private static final int BUFFER_BYTES = 64 << 10;

    /** For a leader that does not say where its log ends. The read then ends when it has been quiet for a while. */
    static final long READABLE_END = Long.MAX_VALUE;

    /** A copy, and the offset that it is to reach. */
    record Task(PartitionBackup partition, PartitionCopy copy, long toOffset) {}

    private final BatchReader reader;
    private final Journal journal;
    private final long lastPoint;
    private final CopyProgress progress;
    private final Map<TopicPartition, Task> open = new HashMap<>();
    private final Map<PartitionCopy, CompletableFuture<Long>> stopped = new HashMap<>();
    private final Set<PartitionBackup> overtaken = new HashSet<>();
    private final MutableDirectBuffer buffer = Buffers.expandable(BUFFER_BYTES);
    private boolean hasSeenTransactions;

    // The reply that the last poll has delivered.
    private @Nullable Task task;
    private int length;
    private long toOffset;
    private int leaderEpoch;
    private @Nullable LastBatch lastBatch;
    private @Nullable TidemarkException failure;

    Copier(Client client, Journal journal, long lastPoint, CopyProgress progress) {
        this.reader = Leaders.openReader(client, IsolationLevel.READ_COMMITTED);
        this.journal = journal;
        this.lastPoint = lastPoint;
        this.progress = progress;
    }

    boolean hasSeenTransactions() {
        return hasSeenTransactions;
    }

    /**
     * Returns the partitions in which the read has met offsets that compaction or a deletion had emptied. The records
     * that took their place, such as a newer value or a snapshot, may be above the offsets that were to be reached.
     */
    Set<PartitionBackup> overtaken() {
        return overtaken;
    }

    /** Copies until all tasks are done or have failed, until a {@link System#nanoTime}, or until it must end. */
    void copy(List<Task> tasks, long deadlineNs, BooleanSupplier mustEnd) throws InterruptedException {
        final Map<TopicPartition, BatchReader.Position> positions = new HashMap<>();
        long offsets = 0;
        for (Task each : tasks) {
            if (each.copy.endOffset() < each.toOffset) {
                open.put(each.partition.name(), each);
                positions.put(each.partition.name(), positionOf(each));
                offsets += each.toOffset == READABLE_END ? 0 : each.toOffset - each.copy.endOffset();
            }
        }
        if (!open.isEmpty()) {
            progress.onStart(offsets);
            reader.assign(positions);
        }
        long repliedNs = System.nanoTime();
        while (!open.isEmpty() && System.nanoTime() - deadlineNs < 0 && !mustEnd.getAsBoolean()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            task = null;
            failure = null;
            reader.poll(Math.min(POLL_NS, deadlineNs - System.nanoTime()), this);
            if (task != null) {
                store(task);
                journal.limitBacklog();
                repliedNs = System.nanoTime();
            } else if (System.nanoTime() - repliedNs > quietNsMax()) {
                return;
            }
        }
    }

    private long quietNsMax() {
        return open.values().stream().allMatch(each -> each.toOffset == READABLE_END) ? QUIET_AT_END_NS : QUIET_NS_MAX;
    }

    private static BatchReader.Position positionOf(Task of) {
        return new BatchReader.Position(
                of.partition.topicId(), of.copy.endOffset(), of.copy.leaderEpoch(), of.copy.safeBelow());
    }

    private Task select(TopicPartition name) {
        if (task == null) {
            task = Objects.requireNonNull(open.get(name));
            length = 0;
            lastBatch = null;
            toOffset = task.copy.endOffset();
            leaderEpoch = task.copy.leaderEpoch();
        }
        return task;
    }

    @Override
    public void onBatch(TopicPartition name, RecordBatch batch, boolean isAborted) {
        final Task current = select(name);
        if (toOffset >= current.toOffset) {
            return;
        }
        if (batch.baseOffset() > toOffset || batch.recordCount() < batch.nextOffset() - batch.baseOffset()) {
            overtaken.add(current.partition);
        }
        if (batch.baseOffset() >= current.toOffset) {
            toOffset = current.toOffset;
            return;
        }
        if (batch.isLost()) {
            final long from = Math.max(toOffset, batch.baseOffset());
            current.partition.addGap(from, batch.nextOffset(), Gap.Cause.LOST_IN_CLUSTER);
        }
        if (batch.isLost() || (batch.recordCount() > 0 && !batch.isControl() && !isAborted)) {
            buffer.putBytes(length, batch.buffer(), batch.index(), batch.sizeInBytes());
            length += batch.sizeInBytes();
            hasSeenTransactions |= batch.isTransactional();
        }
        toOffset = batch.nextOffset();
        leaderEpoch = batch.leaderEpoch();
        final LastBatch identity = LastBatch.of(batch);
        lastBatch = identity == null ? lastBatch : identity;
    }

    @Override
    public void onFailure(TopicPartition name, TidemarkException cause) {
        select(name);
        failure = cause;
    }

    private void store(Task current) throws InterruptedException {
        final PartitionCopy copy = current.copy;
        final long fromOffset = copy.endOffset();
        if (toOffset > fromOffset) {
            final RecordKey.Chunk chunk = new RecordKey.Chunk(
                    current.partition.topicId(), current.partition.name().partition(), copy.id(), fromOffset, toOffset);
            journal.appendChunk(lastPoint, chunk, Buffers.wrap(buffer, 0, length));
            copy.onChunk(toOffset, leaderEpoch, length);
            if (lastBatch != null) {
                copy.onLastBatch(lastBatch, reader.context().agent().cluster().lostConnections());
            }
            progress.onChunk(toOffset - fromOffset, length);
        }
        if (copy.endOffset() >= current.toOffset) {
            stop(current);
        } else if (failure != null) {
            handle(current, failure);
        }
    }

    private void handle(Task current, TidemarkException cause) {
        final PartitionBackup partition = current.partition;
        if (cause instanceof OffsetOutOfRangeException range && range.logStartOffset() > current.copy.endOffset()) {
            partition.raiseStart(current.copy, range.logStartOffset());
            overtaken.add(partition);
            if (current.copy.endOffset() < current.toOffset) {
                reader.seek(partition.name(), positionOf(current));
            } else {
                open.remove(partition.name());
                var unused = reader.stop(partition.name(), current.copy.endOffset());
            }
            return;
        }
        stop(current);
        if (cause instanceof MissedTombstonesException) {
            partition.markBroken(current.copy, "compaction removed tombstones before they were copied");
        } else if (cause instanceof RecordsLostException
                || (cause instanceof OffsetOutOfRangeException range && range.logStartOffset() >= 0)) {
            // The next round's check decides about the current copy if only its replacement has met the loss.
            if (current.copy.equals(partition.copy())) {
                partition.markLost();
            } else {
                partition.markBroken(current.copy, "the cluster has lost its records");
            }
        } else {
            partition.markBehind(String.valueOf(cause.getMessage()));
        }
    }

    private void stop(Task done) {
        open.remove(done.partition.name());
        stopped.put(done.copy, reader.stop(done.partition.name(), done.copy.endOffset()));
    }

    /** Stores in each copy where its check for missed tombstones continues. */
    @Override
    public void close() {
        try (reader) {
            List.copyOf(open.values()).forEach(this::stop);
            stopped.forEach((copy, safeBelow) ->
                    copy.onReadEnded(reader.context().agent().await(safeBelow)));
        }
    }
}
