package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RecordSizes;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The records of one partition that were polled and are not finished. Only the dispatcher's thread writes. The status
 * reads the volatile fields.
 */
final class Backlog {
    /** Records that wait for a delay must leave the memory to those that can run. */
    private static final long COPIES_BYTES_MAX = 64 * 1024;

    private static final long NO_LOSS = Long.MAX_VALUE;

    private final TopicPartition name;
    private final Turn.Context context;
    private final ListenerSettings settings;
    private final TurnSizes sizes;
    private final LossCheck lossCheck = new LossCheck();

    /** The records after those of the turn. A turn takes the whole list, because filling a young one is faster. */
    private List<ConsumedRecord> records = new ArrayList<>();

    /** Includes the records of the turn. */
    private long bytes;

    private long turnBytes;

    /** The position after what is finished. Null until a record arrives after {@link #clear}. */
    private @Nullable OffsetAndMetadata passed;

    /** The records from this offset on are dropped when the turn ends. The partition is paused until then. */
    private long lostFrom = NO_LOSS;

    private volatile @Nullable Turn turn;
    private volatile @Nullable Retry retry;

    /** The leader epoch of that retry's record, or -1. After a loss, another record can have the same offset. */
    private int retryEpoch = -1;

    private volatile @Nullable TidemarkException readFailure;
    private boolean isPaused;

    /** Whether the consumer has passed a marker, which no transaction of this listener has committed yet. */
    private boolean hasSkipped;

    /** Null until the committed offset's metadata is read. The partition gets no turn or commit before that. */
    private @Nullable CrashSearch search;

    /** The first copy of a partition of the retry topic, and the position and attempts of its original. */
    private record Head(long offset, int epoch, long dueNs, RecordPosition origin, int attempts) {}

    private volatile @Nullable Head head;
    private volatile long finishedBelow;

    /** How long new records may use the workers before the next copy does. Failures are often slow timeouts. */
    private long owedNs;

    Backlog(TopicPartition name, Turn.Context shared) {
        this.name = name;
        this.context = shared.forPartition(name);
        this.settings = context.settings();
        this.sizes = new TurnSizes(settings.batchSize());
    }

    TopicPartition name() {
        return name;
    }

    /** Returns whether this is a partition of the retry topic. */
    boolean holdsCopies() {
        return settings.stage() > 0;
    }

    /** Returns the offset after the last record that this listener has finished, or 0. */
    long finishedBelow() {
        return finishedBelow;
    }

    /** Describes a retry by the position that the handler sees. Thread-safe. */
    ListenerStatus.Failure asFailure(Retry failed, long nowNs) {
        final int attempts = failed.attempts() + failed.outages();
        final boolean isStuck = failed.isStuck(settings, nowNs);
        final Head copy = head;
        if (copy != null) {
            return new ListenerStatus.Failure(
                    copy.origin.partition(), copy.origin.offset(), copy.attempts + attempts, failed.error(), isStuck);
        }
        return new ListenerStatus.Failure(
                holdsCopies() ? -1 : name.partition(),
                holdsCopies() ? -1 : failed.offset(),
                attempts,
                failed.error(),
                isStuck);
    }

    long bytes() {
        return bytes;
    }

    @Nullable
    Turn turn() {
        return turn;
    }

    boolean needsCommitted() {
        return search == null;
    }

    void onCommittedRead(@Nullable OffsetAndMetadata committed, ListenerReport report, long nowNs) {
        search = new CrashSearch(settings, committed, nowNs);
        if (committed != null && search.crashesAt(committed.offset()) > 0) {
            final Retry crashed = search.retryAt(committed.offset(), nowNs);
            retry = crashed;
            retryEpoch = -1;
            report.onFailed(name, crashed, null, nowNs);
        }
    }

    /** Returns whether the next turn must run in {@link Isolation}. */
    boolean isSuspect() {
        return search != null
                && !records.isEmpty()
                && !isDead()
                && search.crashesAt(records.get(0).offset()) > 0;
    }

    private boolean isDead() {
        final Retry waiting = retry;
        return waiting != null && waiting.isDead(settings);
    }

    @Nullable
    Retry retry() {
        return retry;
    }

    @Nullable
    TidemarkException readFailure() {
        return readFailure;
    }

    /** Takes the record that the consumer is delivering. Returns the memory that it needs. */
    long add(ConsumedRecord record, Consumer consumer) {
        if (passed == null) {
            passed = consumer.positionWithEpoch(name);
            if (retryEpoch >= 0 && retryEpoch != record.leaderEpoch()) {
                retry = null;
            }
        }
        lossCheck.onRead();
        records.add(record);
        final long size = RecordSizes.of(record);
        bytes += size;
        return size;
    }

    void onMarker() {
        hasSkipped = settings.isTransactional();
    }

    /**
     * The log has lost the records from an offset on, and the consumer continues there. Copies in the retry topic are
     * kept and finished first, because the group has already committed their originals.
     */
    void onRecordsLost(long from, Consumer consumer, long nowNs) {
        lossCheck.onRead();
        hasSkipped = settings.isTransactional();
        // A crash at a lost offset must not count against the new record.
        search = search == null ? null : new CrashSearch(settings, null, nowNs);
        if (holdsCopies() && !(turn == null && records.isEmpty())) {
            return;
        }
        lostFrom = Math.min(lostFrom, from);
        final Turn running = turn;
        if (running == null || running.isAbandoned()) {
            dropLost();
        } else {
            running.cancel();
            pause(consumer, true);
        }
    }

    private void dropLost() {
        records.removeIf(record -> record.offset() >= lostFrom);
        bytes = records.stream().mapToLong(RecordSizes::of).sum();
        if (records.isEmpty()) {
            passed = null;
            retry = null;
        }
        lostFrom = NO_LOSS;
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

    /** Returns whether only something from the consumer can give the partition work. Valid after {@link #limit}. */
    boolean isQuiet() {
        return turn == null && records.isEmpty() && retry == null && search != null && !hasSkipped && !isPaused;
    }

    boolean isBackingOff(long nowNs) {
        return waitNs(nowNs) > 0;
    }

    /** Returns how long the first record must still wait for its backoff or its delay. */
    long waitNs(long nowNs) {
        final Retry waiting = retry;
        final long backoffNs = waiting == null ? 0 : Deadlines.left(nowNs, waiting.dueNs());
        return holdsCopies() ? Math.max(backoffNs, delayNs(nowNs)) : backoffNs;
    }

    private long delayNs(long nowNs) {
        Head copy = head;
        final ConsumedRecord first = turn == null && !records.isEmpty() ? records.get(0) : null;
        if (first != null && (copy == null || copy.offset != first.offset() || copy.epoch != first.leaderEpoch())) {
            final History history = History.of(first, settings);
            final ConsumedRecord original = history.original();
            final RecordPosition origin = new RecordPosition(original.topic(), original.partition(), original.offset());
            copy = new Head(
                    first.offset(), first.leaderEpoch(), context.retries().dueNs(first), origin, history.attempts());
            head = copy;
            finishedBelow = Math.min(finishedBelow, first.offset());
        }
        return copy == null ? 0 : Deadlines.left(nowNs, copy.dueNs);
    }

    boolean isReady(long nowNs) {
        return turn == null && search != null && (hasSkipped || !records.isEmpty()) && !isBackingOff(nowNs);
    }

    /** Returns whether new records need a worker now, or as soon as the sends of their turn are acknowledged. */
    boolean hasNewWork(long nowNs) {
        final Turn running = turn;
        return !holdsCopies() && (running == null ? isReady(nowNs) : !running.needsWorker());
    }

    boolean owesTime() {
        return owedNs > 0;
    }

    /** A turn of this or another backlog has taken this long. */
    void onTimeUsed(Backlog user, long elapsedNs) {
        if (!user.holdsCopies()) {
            owedNs = Math.max(0, owedNs - elapsedNs);
        } else if (user == this) {
            owedNs = elapsedNs;
        }
    }

    /** Pauses the partition when its backlog has reached the limit, and resumes it at half of that. */
    void limit(Consumer consumer, long bytesMax, ToIntFunction<TopicPartition> leaderEpochs, long nowNs) {
        final boolean isHalted = readFailure != null || lostFrom != NO_LOSS;
        final boolean wantsPause = hasEnough(isPaused ? bytesMax / 2 : bytesMax) || isBackingOff(nowNs);
        if (wantsPause && !isHalted) {
            lossCheck.onPaused(name, leaderEpochs.applyAsInt(name), consumer);
        }
        pause(consumer, isHalted || (wantsPause && !lossCheck.isPending()));
    }

    /** Records behind a failing one would only take memory from the other partitions. */
    boolean hasEnough(long bytesMax) {
        return bytes >= bytesMax || (bytes > 0 && retry != null) || (bytes >= COPIES_BYTES_MAX && holdsCopies());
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
            consumer.seek(name, positionAt(records, 0));
            clear();
        }
    }

    /** Drops the records. Keeps the retries, because the partition may come back with the same first record. */
    void clear() {
        records = new ArrayList<>();
        bytes = 0;
        hasSkipped = false;
        passed = null;
        lostFrom = NO_LOSS;
    }

    /** The consumer has resumed the partition. */
    void onAssigned(int leaderEpoch) {
        lossCheck.onAssigned(leaderEpoch);
        search = settings.deadLetters() == null ? new CrashSearch(settings, null, 0) : null;
        isPaused = false;
        readFailure = null;
        head = null;
        finishedBelow = 0;
    }

    /**
     * Returns the offset to commit, given the consumer's position, or null if the committed one must stay.
     *
     * @param isLast whether the partition is about to be revoked. A transactional listener asks only then
     */
    @Nullable
    OffsetAndMetadata committable(OffsetAndMetadata position, boolean isLast) {
        if (search == null) {
            return null;
        }
        final Turn running = turn;
        if (running == null || running.isAbandoned()) {
            final OffsetAndMetadata next = records.isEmpty() ? position : positionAt(records, 0);
            return Positions.with(
                    next, isLast ? search.lastMetadata(next.offset(), !records.isEmpty()) : search.metadata());
        }
        if (running.records().isEmpty() || (settings.isTransactional() && !running.preventCommit())) {
            return null;
        }
        final OffsetAndMetadata next = positionAt(running.records(), running.committable());
        if (isLast && !running.isExiting()) {
            return Positions.with(next, search.lastMetadata(next.offset(), true));
        }
        final CrashSearch.Mark mark = running.mark();
        return Positions.with(
                next, mark == null ? search.metadata() : mark.position().metadata());
    }

    /** Returns the position after this many of the first unfinished records. */
    private OffsetAndMetadata positionAt(List<ConsumedRecord> unfinished, int count) {
        return count == 0
                ? Positions.at(unfinished.get(0), Objects.requireNonNull(passed))
                : Positions.after(unfinished, count);
    }

    /** Begins a turn. A transactional listener passes its consumer's positions. */
    Turn beginTurn(@Nullable GroupPositions positions, long nowNs) {
        final CrashSearch marks = Objects.requireNonNull(search);
        final List<ConsumedRecord> taken = take(marks, nowNs);
        final long last = taken.isEmpty() ? -1 : taken.get(taken.size() - 1).offset();
        GroupPositions end = null;
        if (positions != null) {
            final boolean takesAll = records.isEmpty();
            // The position also covers the markers and aborted records after the last record.
            OffsetAndMetadata next = takesAll ? positions.offsets().get(name) : null;
            if (next == null && !taken.isEmpty()) {
                next = Positions.after(taken, taken.size());
            }
            end = positions.withOffsets(next == null ? Map.of() : Map.of(name, Positions.with(next, marks.metadata())));
            hasSkipped &= !takesAll;
        }
        final CrashSearch.Mark mark =
                taken.isEmpty() || isDead() ? null : marks.begin(positionAt(taken, 0), last, nowNs);
        final Turn begun = new Turn(context, taken, taken.isEmpty() ? null : retry, end, mark, nowNs);
        turn = begun;
        return begun;
    }

    private List<ConsumedRecord> take(CrashSearch marks, long nowNs) {
        if (!records.isEmpty()) {
            final long offset = records.get(0).offset();
            forgetRetryUnlessAt(offset);
            final int splitMax = sizes.begin(offset);
            final Retry waiting = retry;
            final boolean isAlone = waiting != null && (waiting.attempts() > 0 || !sizes.isHalved());
            final int count = isAlone ? 1 : due(Math.min(splitMax, marks.recordsMax(offset, nowNs)));
            if (count < records.size()) {
                final List<ConsumedRecord> first = new ArrayList<>(records.subList(0, count));
                records.subList(0, count).clear();
                turnBytes = first.stream().mapToLong(RecordSizes::of).sum();
                return first;
            }
        }
        final List<ConsumedRecord> all = records;
        records = new ArrayList<>();
        turnBytes = bytes;
        return all;
    }

    /** Returns how many of the first records need not wait. The first is known to be due. */
    private int due(int countMax) {
        int count = holdsCopies() ? 1 : countMax;
        while (count < Math.min(countMax, records.size()) && context.retries().waitNs(records.get(count)) == 0) {
            count++;
        }
        return count;
    }

    /** Applies the outcome of a turn that has ended. */
    void endTurn(Turn ended, ListenerReport report, long nowNs) {
        turn = null;
        if (!ended.isAbandoned()) {
            apply(ended, report, nowNs);
        }
        if (lostFrom != NO_LOSS) {
            dropLost();
        }
    }

    private void apply(Turn ended, ListenerReport report, long nowNs) {
        final int finished = ended.finished();
        final Retry previous = retry;
        final List<ConsumedRecord> unfinished =
                ended.records().subList(finished, ended.records().size());
        records.addAll(0, unfinished);
        bytes += unfinished.stream().mapToLong(RecordSizes::of).sum() - turnBytes;
        if (finished > 0) {
            retry = null;
            passed = Positions.after(ended.records(), finished);
            finishedBelow = ended.records().get(finished - 1).offset() + 1;
            final List<Turn.Delayed> stored = ended.sendFailure() == null ? ended.delayed() : List.of();
            stored.forEach(delayed -> report.onDelayed(delayed, settings, nowNs));
            report.onFinished(
                    ended.records().get(0), finished - stored.size(), ended.isDeadLetter() ? previous : null, nowNs);
        }
        final Retry delayed =
                ended.delayed().isEmpty() ? null : ended.delayed().get(0).retry();
        if (delayed != null) {
            // A record has failed alone, so the size was not the cause.
            sizes.restore();
        }
        final Throwable sendFailure = ended.sendFailure();
        final Attempts<?> attempts = ended.attempts();
        final Throwable thrown = attempts.error();
        if (sendFailure == null && ended.mark() != null) {
            Objects.requireNonNull(search).onMarkStored();
        }
        if (sendFailure != null && !unfinished.isEmpty()) {
            final boolean isRejected =
                    ended.hasSent() && !ended.isDeadLetter() && Outputs.isRejectedRecord(sendFailure);
            if (delayed != null && delayed.offset() == unfinished.get(0).offset()) {
                // Only the copy is tried again, because the handler would run before its delay.
                retry = delayed;
                fail(Retry.Cause.OUTAGE, sendFailure, ended, report, nowNs);
            } else if (isRejected && ended.records().size() > 1) {
                // Each record gets its own turn, and none uses an attempt yet.
                sizes.singlesBelow(unfinished.get(unfinished.size() - 1).offset() + 1);
            } else {
                fail(isRejected ? Retry.Cause.HANDLER : Retry.Cause.OUTAGE, sendFailure, ended, report, nowNs);
            }
        } else if (thrown != null) {
            // If a record fails alone, the size was not the cause.
            sizes.resize(
                    attempts.size() > 1 ? attempts.size() / 2 : settings.batchSize(),
                    records.get(0).offset());
            if (attempts.size() > 1 && attempts.cause() != Retry.Cause.TEMPORARY) {
                report.onBatchFailed(records.get(0), attempts.size(), thrown, nowNs);
            } else {
                fail(attempts.cause(), thrown, ended, report, nowNs);
            }
        }
    }

    private void fail(Retry.Cause cause, Throwable error, Turn ended, ListenerReport report, long nowNs) {
        if (cause == Retry.Cause.TEMPORARY) {
            Objects.requireNonNull(search).onTemporaryError();
        }
        final Retry before =
                Objects.requireNonNullElse(retry, Retry.of(records.get(0).offset(), 0, error, false, nowNs));
        final Retry next = before.after(cause, error, settings, ended.startNs(), nowNs);
        retry = next;
        retryEpoch = records.get(0).leaderEpoch();
        report.onFailed(name, next, records.get(0), nowNs);
    }
}
