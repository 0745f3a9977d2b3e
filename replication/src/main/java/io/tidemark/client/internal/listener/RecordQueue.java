package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RecordSizes;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Unfinished records that must be handled one after the other: those of a partition, or those of one key. A queue has
 * at most one {@link Turn}, and keeps the failures of its first record. Only the dispatcher's thread writes. The status
 * reads the volatile fields.
 */
final class RecordQueue {
    private static final long NO_LOSS = Long.MAX_VALUE;

    /** The first copy of a queue of the retry topic, and the position and attempts of its original. */
    private record Head(long offset, int epoch, long dueNs, RecordPosition origin, int attempts) {}

    private final TopicPartition name;
    private final Turn.Context context;
    private final ListenerSettings settings;
    private final ListenerReport report;
    private final TurnSizes sizes;

    /** The records after those of the turn. A turn may take the whole list, because filling a young one is faster. */
    private List<ConsumedRecord> records = new ArrayList<>();

    /** Includes the records of the turn. */
    private long bytes;

    private long turnBytes;

    /** The position after what is finished, or null if that is unknown. */
    private @Nullable OffsetAndMetadata passed;

    /** The records from this offset on are dropped when the turn ends. No record may be added until then. */
    private long lostFrom = NO_LOSS;

    private volatile @Nullable Turn turn;
    private volatile @Nullable Retry retry;

    /** The leader epoch of that retry's record, or -1. After a loss, another record can have the same offset. */
    private int retryEpoch = -1;

    /** See {@link Retry#afterInOrder}. */
    private boolean skipsDelays;

    /** The retry's due time in epoch seconds, converted once, so that it does not change from commit to commit. */
    private long dueS;

    private long convertedDueNs;
    private volatile @Nullable Head head;
    private volatile long finishedBelow;

    RecordQueue(TopicPartition name, Turn.Context context, ListenerReport report) {
        this.name = name;
        this.context = context;
        this.settings = context.settings();
        this.report = report;
        this.sizes = new TurnSizes(settings.batchSize());
    }

    /** Returns the offset after the last record that this queue has finished, or 0. Thread-safe. */
    long finishedBelow() {
        return finishedBelow;
    }

    /** Describes the first record's retry by the position that the handler sees, unless it hangs. Thread-safe. */
    ListenerStatus.@Nullable Failure failure(long nowNs) {
        final Retry failed = retry;
        final Turn running = turn;
        if (failed == null || (running != null && running.isOverdue(nowNs))) {
            return null;
        }
        final int attempts = failed.attempts() + failed.outages();
        final boolean isStuck = failed.isStuck(settings, nowNs);
        final Head copy = head;
        if (copy != null) {
            return new ListenerStatus.Failure(
                    copy.origin.partition(), copy.origin.offset(), copy.attempts + attempts, failed.error(), isStuck);
        }
        return new ListenerStatus.Failure(
                settings.holdsCopies() ? -1 : name.partition(),
                settings.holdsCopies() ? -1 : failed.offset(),
                attempts,
                failed.error(),
                isStuck);
    }

    long bytes() {
        return bytes;
    }

    /** Returns the memory of the records that no turn has. */
    long idleBytes() {
        return bytes - turnBytes;
    }

    /** Returns the number of records that no turn has. */
    int size() {
        return records.size();
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    /** Returns the offset of the first record that no turn has. */
    long nextOffset() {
        return records.get(0).offset();
    }

    @Nullable
    Turn turn() {
        return turn;
    }

    /** Returns the turn, unless it belongs to an earlier assignment. */
    @Nullable
    Turn currentTurn() {
        final Turn running = turn;
        return running == null || running.isAbandoned() ? null : running;
    }

    @Nullable
    Retry retry() {
        return retry;
    }

    /** Counts the crashes of earlier owners, if there were any, as attempts of the record at the offset. */
    void countCrashes(CrashSearch search, long offset, long nowNs) {
        if (search.crashesAt(offset) > 0) {
            final Retry crashed = search.retryAt(offset, nowNs);
            retry = crashed;
            retryEpoch = -1;
            report.onFailed(name, crashed, null, nowNs);
        }
    }

    /** Returns what the next owner must know about the first record, which is at the offset. */
    Progress.Wait waitAt(long offset) {
        final Retry failed = retry;
        if (failed == null || failed.offset() != offset) {
            return skipsDelays ? new Progress.Wait(0, 0, true, 0) : Progress.Wait.NONE;
        }
        if (dueS == 0 || convertedDueNs != failed.dueNs()) {
            convertedDueNs = failed.dueNs();
            final long leftMs = TimeUnit.NANOSECONDS.toMillis(
                    convertedDueNs - context.clock().nanoTime());
            // Rounded up, because a delay is a minimum.
            dueS = (context.retries().nowMs() + leftMs + 2) / 1000 + 1;
        }
        return new Progress.Wait(failed.attempts(), failed.delays(), skipsDelays, dueS);
    }

    /**
     * Continues what a former owner has stored about the record at the offset. It waits no longer than its delay now
     * is, even if that owner's clock was an hour ahead.
     */
    void restore(Progress.Wait wait, long offset) {
        final Retry known = retry;
        skipsDelays = wait.skipsDelays();
        if (wait.dueS() > 0 && (known == null || known.delays() < wait.delays())) {
            final int delay = Math.min(wait.delays(), settings.delaysMs().size()) - 1;
            final long maxNs = delay < 0
                    ? Sleepers.PAUSE_MAX_NS
                    : TimeUnit.MILLISECONDS.toNanos(settings.delaysMs().get(delay));
            final long leftMs =
                    TimeUnit.SECONDS.toMillis(wait.dueS()) - context.retries().nowMs();
            final long nowNs = context.clock().nanoTime();
            retry = Retry.stored(offset, wait, known, nowNs + Math.min(maxNs, TimeUnit.MILLISECONDS.toNanos(leftMs)));
            retryEpoch = -1;
        }
    }

    /** Moves the next attempt of the first record, which has failed. */
    void retryAt(long dueNs) {
        retry = Objects.requireNonNull(retry).dueAt(dueNs);
    }

    void forgetError() {
        retry = Objects.requireNonNull(retry).withoutError();
    }

    /** Returns the memory of the first record that no turn has. */
    long nextBytes() {
        return RecordSizes.of(records.get(0));
    }

    /** Returns whether the next turn must run in {@link Isolation}. */
    boolean isSuspect(CrashSearch search) {
        return !records.isEmpty() && !isDead() && search.needsIsolation(nextOffset());
    }

    private boolean isDead() {
        final Retry waiting = retry;
        return waiting != null && waiting.isDead(settings);
    }

    boolean lacksStart() {
        return passed == null;
    }

    /** Sets the position before the first record. Without it, a commit at that record has the record's own epoch. */
    void startAt(OffsetAndMetadata position) {
        passed = position;
    }

    /** Returns the memory that the record needs. */
    long add(ConsumedRecord record) {
        // Suppose that record 4 has used two attempts, a rebalance drops it, and a power failure replaces it. The
        // consumer starts at 4 and so reports no loss. Only the epoch shows that the attempts were another record's.
        if (retryEpoch >= 0 && retryEpoch != record.leaderEpoch() && records.isEmpty() && currentTurn() == null) {
            retry = null;
        }
        records.add(record);
        final long size = RecordSizes.of(record);
        bytes += size;
        return size;
    }

    /** Frees the records after this many of those that no turn has. Returns the position of the first freed one. */
    OffsetAndMetadata forgetAfter(int count) {
        final OffsetAndMetadata first = positionAt(records, count);
        bytes -= bytesOf(records.subList(count, records.size()));
        // A copy, because a list never shrinks.
        records = new ArrayList<>(records.subList(0, count));
        return first;
    }

    /** Drops the records from an offset on. If a handler is running, that happens when it returns. */
    void onRecordsLost(long from) {
        lostFrom = Math.min(lostFrom, from);
        final Turn running = currentTurn();
        if (running == null) {
            dropLost();
        } else {
            running.cancel();
        }
    }

    /** Returns whether lost records wait for the end of the turn. */
    boolean hasLostRecords() {
        return lostFrom != NO_LOSS;
    }

    private void dropLost() {
        records.removeIf(record -> record.offset() >= lostFrom);
        bytes = bytesOf(records);
        final Retry waiting = retry;
        if (records.isEmpty()) {
            passed = null;
            retry = waiting != null && waiting.offset() < lostFrom ? waiting : null;
        }
        lostFrom = NO_LOSS;
    }

    /** Ends the retries of a record that is not read again, because it was deleted or another member finished it. */
    void forgetRetryUnlessAt(long nextOffset) {
        final Retry waiting = retry;
        if (waiting != null && waiting.offset() != nextOffset) {
            retry = null;
        }
    }

    /** Returns how long the first record must still wait after its last failure. */
    long backoffNs(long nowNs) {
        final Retry waiting = retry;
        return waiting == null ? 0 : Deadlines.left(nowNs, waiting.dueNs());
    }

    /** Returns how long the first record, which is a copy, must still wait for its delay. */
    long delayNs(long nowNs) {
        readHead();
        final Head copy = head;
        return copy == null ? 0 : Deadlines.left(nowNs, copy.dueNs);
    }

    private void readHead() {
        final Head copy = head;
        final ConsumedRecord first = turn == null && !records.isEmpty() ? records.get(0) : null;
        if (first != null && (copy == null || copy.offset != first.offset() || copy.epoch != first.leaderEpoch())) {
            final History history = History.of(first, settings);
            final ConsumedRecord original = history.original();
            final RecordPosition origin = new RecordPosition(original.topic(), original.partition(), original.offset());
            head = new Head(
                    first.offset(), first.leaderEpoch(), context.retries().dueNs(first), origin, history.attempts());
            finishedBelow = Math.min(finishedBelow, first.offset());
        }
    }

    /**
     * Drops the records. Keeps the retries, because the partition may come back with the same first record. If its
     * attempts and backoffs take a minute and the group rebalances every 30 s, it would otherwise never use them up.
     */
    void clear() {
        // A revocation has abandoned every turn, except one that a lack of memory kept from reaching a worker.
        turn = currentTurn() == null ? turn : null;
        records = new ArrayList<>();
        bytes = 0;
        turnBytes = 0;
        passed = null;
        lostFrom = NO_LOSS;
    }

    void onAssigned() {
        head = null;
        finishedBelow = 0;
    }

    /** Returns the position of the first unfinished record, also while a turn runs, or null if there is no record. */
    @Nullable
    OffsetAndMetadata firstUnfinished() {
        final Turn running = currentTurn();
        if (running != null && !running.records().isEmpty()) {
            return positionAt(running.records(), running.committable());
        }
        return records.isEmpty() ? null : positionAt(records, 0);
    }

    /** Returns the position after this many of the first unfinished records. */
    private OffsetAndMetadata positionAt(List<ConsumedRecord> unfinished, int count) {
        return count == 0 ? Positions.at(unfinished.get(0), passed) : Positions.after(unfinished, count);
    }

    /**
     * Begins a turn.
     *
     * @param positions for a transactional listener, its consumer's positions
     * @param bytesMax the most that the turn takes, unless that is one record
     */
    Turn beginTurn(CrashSearch search, @Nullable GroupPositions positions, long bytesMax, long nowNs) {
        if (settings.holdsCopies()) {
            readHead();
        }
        final List<ConsumedRecord> taken = take(records.isEmpty() ? 0 : turnSize(search, nowNs), bytesMax);
        final long last = taken.isEmpty() ? -1 : taken.get(taken.size() - 1).offset();
        GroupPositions end = null;
        if (positions != null) {
            // The position also covers the markers and aborted records after the last record.
            OffsetAndMetadata next = records.isEmpty() ? positions.offsets().get(name) : null;
            if (next == null && !taken.isEmpty()) {
                next = Positions.after(taken, taken.size());
            }
            end = positions.withOffsets(
                    next == null ? Map.of() : Map.of(name, Positions.with(next, search.metadata())));
        }
        final CrashSearch.Mark mark =
                taken.isEmpty() || isDead() ? null : search.begin(positionAt(taken, 0), last, nowNs);
        final Turn begun = new Turn(context, taken, taken.isEmpty() ? null : retry, end, mark, nowNs);
        turn = begun;
        return begun;
    }

    private int turnSize(CrashSearch search, long nowNs) {
        final long offset = nextOffset();
        forgetRetryUnlessAt(offset);
        final int splitMax = sizes.begin(offset);
        final Retry waiting = retry;
        // A record that has failed runs alone, except in a batch that a temporary error has halved. If 100 records time
        // out and 50 would not, the size would otherwise alternate between 100 and 1.
        final boolean isAlone = waiting != null && (waiting.attempts() > 0 || !sizes.isHalved());
        return isAlone ? 1 : due(Math.min(splitMax, search.recordsMax(offset, nowNs)));
    }

    /** Returns how many of the first records need not wait. The first is known to be due. */
    private int due(int countMax) {
        int count = settings.holdsCopies() ? 1 : countMax;
        while (count < Math.min(countMax, records.size()) && context.retries().waitNs(records.get(count)) == 0) {
            count++;
        }
        return count;
    }

    private List<ConsumedRecord> take(int countMax, long bytesMax) {
        if (countMax >= records.size() && (bytes <= bytesMax || records.size() == 1)) {
            final List<ConsumedRecord> all = records;
            records = new ArrayList<>();
            turnBytes = bytes;
            return all;
        }
        int count = 1;
        turnBytes = RecordSizes.of(records.get(0));
        for (; count < Math.min(countMax, records.size()); count++) {
            final long size = RecordSizes.of(records.get(count));
            if (turnBytes + size > bytesMax) {
                break;
            }
            turnBytes += size;
        }
        final List<ConsumedRecord> first = new ArrayList<>(records.subList(0, count));
        records.subList(0, count).clear();
        return first;
    }

    private static long bytesOf(List<ConsumedRecord> some) {
        long sum = 0;
        for (int i = 0; i < some.size(); i++) {
            sum += RecordSizes.of(some.get(i));
        }
        return sum;
    }

    /** Applies the outcome of a turn that has ended. There may be no search after an abandoned one. */
    void endTurn(Turn ended, @Nullable CrashSearch search, long nowNs) {
        turn = null;
        if (!ended.isAbandoned()) {
            applyFinished(ended, nowNs);
            applyFailure(ended, Objects.requireNonNull(search), nowNs);
        }
        if (lostFrom != NO_LOSS) {
            dropLost();
        }
    }

    private void applyFinished(Turn ended, long nowNs) {
        final List<ConsumedRecord> taken = ended.records();
        final int finished = ended.finished();
        bytes -= turnBytes;
        turnBytes = 0;
        if (finished < taken.size()) {
            final List<ConsumedRecord> unfinished = taken.subList(finished, taken.size());
            records.addAll(0, unfinished);
            bytes += bytesOf(unfinished);
        }
        if (finished > 0) {
            final Retry previous = retry;
            retry = null;
            skipsDelays = ended.isDeadLetter()
                    && (skipsDelays || Objects.requireNonNull(previous).delays() > 0);
            passed = Positions.after(taken, finished);
            finishedBelow = taken.get(finished - 1).offset() + 1;
            final List<Turn.Delayed> stored = ended.sendFailure() == null ? ended.delayed() : List.of();
            for (int i = 0; i < stored.size(); i++) {
                final long delayMs = settings.delaysMs().get(settings.nextDelay());
                report.onDelayed(stored.get(i).record(), stored.get(i).retry(), delayMs, nowNs);
            }
            report.onFinished(taken.get(0), finished - stored.size(), ended.isDeadLetter() ? previous : null, nowNs);
        }
    }

    private void applyFailure(Turn ended, CrashSearch search, long nowNs) {
        final List<ConsumedRecord> taken = ended.records();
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
            search.onMarkStored();
        }
        if (sendFailure != null && ended.finished() < taken.size()) {
            final boolean isRejected =
                    ended.hasSent() && !ended.isDeadLetter() && Outputs.isRejectedRecord(sendFailure);
            if (delayed != null && delayed.offset() == nextOffset()) {
                // Only the copy is tried again, because the handler would run before its delay.
                retry = delayed;
                fail(Retry.Cause.OUTAGE, sendFailure, ended, nowNs);
            } else if (isRejected && taken.size() > 1) {
                // The failure does not say whose send was rejected. If the seventh of 50 records has sent one that is
                // too large, the first must not use an attempt for it. So each record gets its own turn.
                sizes.singlesBelow(taken.get(taken.size() - 1).offset() + 1);
            } else {
                fail(isRejected ? Retry.Cause.HANDLER : Retry.Cause.OUTAGE, sendFailure, ended, nowNs);
            }
        } else if (thrown != null) {
            // If a record fails alone, the size was not the cause.
            sizes.resize(attempts.size() > 1 ? attempts.size() / 2 : settings.batchSize(), nextOffset());
            if (attempts.cause() == Retry.Cause.TEMPORARY) {
                search.onTemporaryError(nextOffset());
            }
            if (attempts.size() > 1 && attempts.cause() != Retry.Cause.TEMPORARY) {
                report.onBatchFailed(records.get(0), attempts.size(), thrown, nowNs);
            } else {
                fail(attempts.cause(), thrown, ended, nowNs);
            }
        }
    }

    private void fail(Retry.Cause cause, Throwable error, Turn ended, long nowNs) {
        final Retry before = Objects.requireNonNullElse(retry, Retry.of(nextOffset(), 0, error, false, nowNs));
        final ConsumedRecord record = records.get(0);
        final Retry next = cause == Retry.Cause.HANDLER && settings.delaysInOrder(record)
                ? before.afterInOrder(error, settings, waitedMs(record), nowNs)
                : before.after(cause, error, settings, ended.startNs(), nowNs);
        retry = next;
        retryEpoch = record.leaderEpoch();
        if (next.isInDelay()) {
            report.onDelayed(record, next, TimeUnit.NANOSECONDS.toMillis(next.dueNs() - nowNs), nowNs);
        } else {
            report.onFailed(name, next, record, nowNs);
        }
    }

    private long waitedMs(ConsumedRecord record) {
        return skipsDelays && record.timestamp() >= 0
                ? Math.max(0, context.retries().nowMs() - record.timestamp())
                : 0;
    }
}
