package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.Deadlines;
import io.tidemark.client.internal.agent.RecordSizes;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The records of one partition that were polled and are not finished. Only the dispatcher's thread writes. The status
 * reads the volatile fields.
 */
final class Backlog {
    private final TopicPartition name;
    private final ListenerSettings settings;

    /** The records after those of the turn. A turn takes the whole list, because filling a young one is faster. */
    private List<ConsumedRecord> records = new ArrayList<>();

    /** Includes the records of the turn. */
    private long bytes;

    private long turnBytes;
    private volatile @Nullable Turn turn;
    private long turnStartNs;
    private volatile @Nullable Retry retry;
    private volatile @Nullable TidemarkException readFailure;
    private boolean isPaused;

    /** Whether the consumer has passed a marker, which no transaction of this listener has committed yet. */
    private boolean hasSkipped;

    /** Below this offset each record gets its own turn, to find the one whose send is rejected. */
    private long singleBelow;

    Backlog(TopicPartition name, ListenerSettings settings) {
        this.name = name;
        this.settings = settings;
    }

    TopicPartition name() {
        return name;
    }

    long bytes() {
        return bytes;
    }

    @Nullable
    Turn turn() {
        return turn;
    }

    long turnStartNs() {
        return turnStartNs;
    }

    @Nullable
    Retry retry() {
        return retry;
    }

    @Nullable
    TidemarkException readFailure() {
        return readFailure;
    }

    /** Returns the memory that the record takes. */
    long add(ConsumedRecord record) {
        records.add(record);
        final long size = RecordSizes.of(record);
        bytes += size;
        return size;
    }

    void onMarker() {
        hasSkipped = settings.isTransactional();
    }

    /** Stops the reading until the next rebalance. */
    void onReadFailed(TidemarkException failure) {
        readFailure = failure;
    }

    /** Ends the retries of a record that is not read again, because it was deleted or another member finished it. */
    void forgetRetryUnlessAt(long nextOffset) {
        final Retry waiting = retry;
        if (waiting != null && waiting.offset() != nextOffset) {
            retry = null;
        }
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    boolean isBackingOff(long nowNs) {
        final Retry waiting = retry;
        return waiting != null && !Deadlines.passed(nowNs, waiting.dueNs());
    }

    boolean isReady(long nowNs) {
        return turn == null && (hasSkipped || !records.isEmpty()) && !isBackingOff(nowNs);
    }

    /** Pauses the partition when its backlog has reached the limit, and resumes it at half of that. */
    void limit(Consumer consumer, long bytesMax, long nowNs) {
        pause(consumer, hasEnough(isPaused ? bytesMax / 2 : bytesMax) || readFailure != null || isBackingOff(nowNs));
    }

    /** Records behind a failing one would only take memory from the other partitions. */
    boolean hasEnough(long bytesMax) {
        return bytes >= bytesMax || (bytes > 0 && retry != null);
    }

    void pause(Consumer consumer, boolean value) {
        if (value && !isPaused) {
            consumer.pause(List.of(name));
        } else if (isPaused && !value) {
            consumer.resume(List.of(name));
        }
        isPaused = value;
    }

    /** Frees the records of a partition that waits for a retry. The consumer fetches them again when that is due. */
    void evict(Consumer consumer, long nowNs) {
        if (turn == null && !records.isEmpty() && isBackingOff(nowNs)) {
            consumer.seek(name, records.get(0).offset());
            clear();
        }
    }

    /** Drops the records. Keeps the retries, because the partition may come back with the same first record. */
    void clear() {
        records = new ArrayList<>();
        bytes = 0;
        hasSkipped = false;
    }

    /** The consumer has resumed the partition. */
    void onAssigned() {
        isPaused = false;
        readFailure = null;
    }

    /** Returns the offset to commit, given the consumer's position. */
    OffsetAndMetadata committable(OffsetAndMetadata position) {
        final Turn running = turn;
        if (running != null && !running.isAbandoned()) {
            return new OffsetAndMetadata(running.uncommittableOffset());
        }
        return records.isEmpty()
                ? position
                : new OffsetAndMetadata(records.get(0).offset());
    }

    /** Begins a turn. A transactional listener passes its consumer's positions. */
    Turn beginTurn(Turn.Context context, @Nullable GroupPositions positions, long nowNs) {
        final List<ConsumedRecord> taken = take();
        GroupPositions end = null;
        if (positions != null) {
            final boolean takesAll = records.isEmpty();
            // The position also covers the markers and aborted records after the last record.
            OffsetAndMetadata next = takesAll ? positions.offsets().get(name) : null;
            if (next == null && !taken.isEmpty()) {
                next = new OffsetAndMetadata(taken.get(taken.size() - 1).offset() + 1);
            }
            end = positions.withOffsets(next == null ? Map.of() : Map.of(name, next));
            hasSkipped &= !takesAll;
        }
        final Turn begun = new Turn(context, taken, taken.isEmpty() ? null : retry, end);
        turnStartNs = nowNs;
        turn = begun;
        return begun;
    }

    private List<ConsumedRecord> take() {
        if (!records.isEmpty()) {
            final long offset = records.get(0).offset();
            forgetRetryUnlessAt(offset);
            if (retry != null || offset < singleBelow) {
                turnBytes = RecordSizes.of(records.get(0));
                return List.of(records.remove(0));
            }
        }
        final List<ConsumedRecord> all = records;
        records = new ArrayList<>();
        turnBytes = bytes;
        return all;
    }

    /** Applies the outcome of a turn that has ended. */
    void endTurn(Turn ended, ListenerReport report, long nowNs) {
        turn = null;
        if (ended.isAbandoned()) {
            return;
        }
        final int finished = ended.finished();
        final Retry previous = retry;
        final List<ConsumedRecord> unfinished =
                ended.records().subList(finished, ended.records().size());
        records.addAll(0, unfinished);
        bytes += unfinished.stream().mapToLong(RecordSizes::of).sum() - turnBytes;
        if (finished > 0) {
            retry = null;
            report.onFinished(name, finished, ended.isDeadLetter() ? previous : null, nowNs);
        }
        final Throwable sendFailure = ended.sendFailure();
        final Throwable thrown = ended.handlerFailure();
        if (sendFailure != null && !unfinished.isEmpty()) {
            final boolean isRejected = !ended.isDeadLetter() && Outputs.isRejectedRecord(sendFailure);
            if (isRejected && ended.records().size() > 1) {
                singleBelow = ended.lastOffset() + 1;
            } else {
                fail(isRejected ? Retry.Cause.HANDLER : Retry.Cause.OUTAGE, sendFailure, report, nowNs);
            }
        } else if (thrown instanceof Handling.UndecodableException) {
            fail(Retry.Cause.CODEC, Objects.requireNonNull(thrown.getCause()), report, nowNs);
        } else if (thrown != null) {
            fail(Retry.Cause.HANDLER, thrown, report, nowNs);
        }
    }

    private void fail(Retry.Cause cause, Throwable error, ListenerReport report, long nowNs) {
        final Retry next = Retry.after(retry, records.get(0).offset(), cause, error, settings, nowNs);
        retry = next;
        report.onFailed(name, next, nowNs);
    }
}
