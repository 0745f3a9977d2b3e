package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordView;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Keeps the order of a whole partition, with one queue. */
final class PartitionOrdering implements Ordering {
    /** A record that was dropped is normally fetched again within this time. */
    private static final long REFETCH_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final TopicPartition name;
    private final ListenerSettings settings;
    private final RecordQueue queue;
    private @Nullable Consumer consumer;

    /** Null until the committed offset's metadata is read. */
    private @Nullable CrashSearch search;

    /**
     * Whether the consumer's position has moved without a record, so that a transactional listener needs a turn without
     * records to commit it. If the last record is at 9 and its marker at 10, the group could otherwise stay at offset
     * 10, with a lag of 1 until the next record. The same turn commits the first offset of a loss.
     */
    private boolean hasSkipped;

    PartitionOrdering(TopicPartition name, Turn.Context context, ListenerReport report) {
        this.name = name;
        this.settings = context.settings();
        this.queue = new RecordQueue(name, context, report);
    }

    @Override
    public void onAssigned(Consumer owner) {
        consumer = owner;
        search = settings.deadLetters() == null ? CrashSearch.none(settings) : null;
        queue.onAssigned();
    }

    private Consumer consumer() {
        return Objects.requireNonNull(consumer);
    }

    @Override
    public boolean needsCommitted() {
        return search == null;
    }

    @Override
    public void onCommittedRead(@Nullable OffsetAndMetadata committed, long nowNs) {
        search = CrashSearch.after(committed, settings, nowNs);
        if (committed != null) {
            queue.countCrashes(search, committed.offset(), nowNs);
        }
    }

    @Override
    public long add(RecordView record) {
        if (queue.lacksStart()) {
            queue.startAt(consumer().positionWithEpoch(name));
        }
        return queue.add(record.toRecord());
    }

    @Override
    public boolean wouldUseWorker() {
        return queue.isEmpty() && queue.turn() == null;
    }

    @Override
    public void onMarker() {
        hasSkipped = settings.isTransactional();
    }

    /**
     * Keeps the copies of the retry topic and finishes them first. The group has committed their originals, so after a
     * power failure the copy in memory may be all that is left of a record's retries. Dropping it would leave the
     * record neither handled nor a dead letter.
     */
    @Override
    public void onRecordsLost(long from, long nowNs) {
        hasSkipped = settings.isTransactional();
        // A crash at a lost offset must not count against the new record.
        search = search == null ? null : CrashSearch.none(settings);
        if (!settings.holdsCopies() || (queue.turn() == null && queue.isEmpty())) {
            queue.onRecordsLost(from);
        }
    }

    @Override
    public boolean has(Work work, long nowNs) {
        return search != null && isReady(nowNs) && queue.isSuspect(search) == (work == Work.SUSPECT);
    }

    private boolean isReady(long nowNs) {
        return queue.turn() == null && search != null && (hasSkipped || !queue.isEmpty()) && !isBackingOff(nowNs);
    }

    @Override
    public Turn beginTurn(Work work, @Nullable GroupPositions positions, long nowNs) {
        final Turn turn = queue.beginTurn(Objects.requireNonNull(search), positions, Long.MAX_VALUE, nowNs);
        hasSkipped &= !queue.isEmpty();
        return turn;
    }

    @Override
    public void endTurn(Turn ended, long nowNs) {
        queue.endTurn(ended, search, nowNs);
    }

    @Override
    public int workersWanted(long nowNs) {
        final Turn running = queue.turn();
        return (running == null ? isReady(nowNs) : !running.needsWorker()) ? 1 : 0;
    }

    @Override
    public int demand(long nowNs) {
        return queue.turn() != null || isReady(nowNs) ? 1 : 0;
    }

    /**
     * Frees the records of a partition that waits for a retry, if the listener is short of memory. The consumer fetches
     * them again when the retry is due. With a share of 8 MiB, eight failing partitions that hold 1 MiB each would
     * otherwise limit all others to one record at a time.
     */
    @Override
    public void tidy(Limits limits, long nowNs) {
        if (queue.turn() != null) {
            return;
        }
        final Retry retry = queue.retry();
        if (limits.isShort() && !queue.isEmpty() && isBackingOff(nowNs)) {
            consumer().seek(name, Objects.requireNonNull(queue.firstUnfinished()));
            clear();
        } else if (retry != null
                && Deadlines.passed(nowNs, retry.dueNs() + REFETCH_NS)
                && !isReady(nowNs)
                && !isBackingOff(nowNs)) {
            // The record may have been deleted, or finished by another member.
            final OffsetAndMetadata position =
                    consumer().groupPositions().offsets().get(name);
            if (position != null) {
                queue.forgetRetryUnlessAt(position.offset());
            }
        }
    }

    @Override
    public long waitNs(long nowNs) {
        if (demand(nowNs) > 0) {
            return WorkerTask.SLICE_NS;
        }
        return isBackingOff(nowNs) ? pauseNs(nowNs) : Deadlines.FOREVER_NS;
    }

    @Override
    public boolean isBackingOff(long nowNs) {
        return pauseNs(nowNs) > 0;
    }

    private long pauseNs(long nowNs) {
        return Math.max(queue.backoffNs(nowNs), settings.holdsCopies() ? queue.delayNs(nowNs) : 0);
    }

    @Override
    public long bytes() {
        return queue.bytes();
    }

    /** Records behind a failing one would only take memory from the other partitions. */
    @Override
    public boolean hasEnough(long bytesMax) {
        final long bytes = queue.bytes();
        return bytes >= bytesMax
                || (bytes > 0 && queue.retry() != null)
                || (bytes >= COPIES_BYTES_MAX && settings.holdsCopies());
    }

    @Override
    public boolean awaitsLoss() {
        return queue.hasLostRecords();
    }

    @Override
    public boolean isQuiet() {
        return queue.turn() == null && queue.isEmpty() && queue.retry() == null && search != null && !hasSkipped;
    }

    @Override
    public void clear() {
        queue.clear();
        hasSkipped = false;
    }

    @Override
    public @Nullable OffsetAndMetadata committable(@Nullable OffsetAndMetadata position, boolean isLast) {
        if (search == null) {
            return null;
        }
        final Turn running = queue.currentTurn();
        // The turn's transaction may commit offset 150 at any moment, and a commit of 100 must not follow it.
        if (running != null
                && (running.records().isEmpty() || (settings.isTransactional() && !running.preventCommit()))) {
            return null;
        }
        final OffsetAndMetadata unfinished = queue.firstUnfinished();
        final OffsetAndMetadata next = unfinished == null ? position : unfinished;
        if (next == null) {
            return null;
        }
        // If a handler calls System.exit and a shutdown hook closes the listener, the mark must stay. The record would
        // otherwise end one process after the other, and never use an attempt.
        if (isLast && (running == null || !running.isExiting())) {
            return Positions.with(next, search.lastMetadata(next.offset(), unfinished != null));
        }
        // A periodic commit repeats the mark of a running step. Otherwise it could erase the crash that the step has
        // stored in advance, and a record that takes a second to end its process might never be found.
        final CrashSearch.Mark mark = running == null ? null : running.mark();
        return Positions.with(
                next, mark == null ? search.metadata() : mark.position().metadata());
    }

    @Override
    public long finishedBelow() {
        return queue.finishedBelow();
    }

    @Override
    public ListenerStatus.@Nullable Failure failure(long nowNs) {
        return queue.failure(nowNs);
    }
}
