package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordView;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the order of each key of a partition, with one queue for each {@link OpenKey}.
 *
 * <p>A free worker gets the ready key with the oldest record. If there is none, the {@link Cursor} moves, and each
 * record that it passes joins the queue of its key. With the records A1, A2 and B1, the first worker gets A1. For the
 * second, the cursor puts A2 behind it and opens B. The cursor moves only for a free worker, so few keys are open, and
 * their {@link Progress} fits into the committed offset's metadata.
 */
final class KeyOrdering implements Ordering {
    /** A turn's records cannot be forgotten, so it takes at most this fraction of the keys' memory. */
    private static final int TURNS_PER_LIMIT = 64;

    /** If failing keys have kept the cursor from moving for this long, the status says that the partition waits. */
    private static final long BLOCKED_NS = TimeUnit.SECONDS.toNanos(1);

    private final TopicPartition name;
    private final Turn.Context context;
    private final ListenerSettings settings;
    private final ListenerReport report;
    private final Function<String, @Nullable TopicDescription> topics;
    private final Cursor cursor = new Cursor();
    private final OpenKeys keys;
    private final Scans scans;
    private @Nullable Consumer consumer;
    private boolean needsCommitted = true;
    private boolean isHalted;

    /** Whether records were lost before the progress was read, which may then count them as finished. */
    private boolean ignoresProgress;

    /** Where the retry topic continues after a loss, once the copies in memory are finished. */
    private @Nullable OffsetAndMetadata pendingLoss;

    private boolean lastWasRetry;
    private long movedNs;

    /** The copy at the cursor, whose delay ends at {@link #delayEndNs}. */
    private @Nullable ConsumedRecord delayed;

    private long delayEndNs;

    /** The offset after the last record that the cursor has passed. */
    private long passedBelow;

    private volatile long finishedBelow;
    private volatile int openKeys;
    private volatile @Nullable Throwable keysFailure;

    KeyOrdering(
            TopicPartition name,
            Turn.Context context,
            ListenerReport report,
            Function<String, @Nullable TopicDescription> topics,
            KeyBudget budget) {
        this.name = name;
        this.context = context;
        this.settings = context.settings();
        this.report = report;
        this.topics = topics;
        this.keys = new OpenKeys(
                () -> new RecordQueue(name, context, report),
                settings,
                budget,
                context.clock().nanoTime());
        this.scans = new Scans(name, context, report, keys, cursor);
    }

    @Override
    public void onAssigned(Consumer owner) {
        consumer = owner;
        scans.onAssigned(owner);
        needsCommitted = true;
        isHalted = false;
        ignoresProgress = false;
        passedBelow = 0;
        finishedBelow = 0;
    }

    private Consumer consumer() {
        return Objects.requireNonNull(consumer);
    }

    @Override
    public boolean needsCommitted() {
        return needsCommitted;
    }

    /** The keys of a former owner open without records, as if they had forgotten them. */
    @Override
    public void onCommittedRead(@Nullable OffsetAndMetadata committed, long nowNs) {
        needsCommitted = false;
        movedNs = nowNs;
        final TopicDescription topic = topics.apply(name.topic());
        final Progress stored = committed == null || topic == null || ignoresProgress
                ? null
                : Progress.decode(committed, topic.topicId(), name.partition());
        if (committed == null || stored == null) {
            keys.search(CrashSearch.after(ignoresProgress ? null : committed, settings, nowNs));
            return;
        }
        keys.search(CrashSearch.afterKeys(stored, settings, nowNs));
        cursor.moveTo(stored.cursor());
        // If not all can sleep, those with the shortest waits keep their places.
        final List<Progress.Key> listed = new ArrayList<>(stored.keys());
        listed.sort(Comparator.comparingLong(key -> -key.waits().dueS()));
        for (Progress.Key unfinished : listed) {
            final long offset = unfinished.offset();
            final OpenKey key = keys.open(unfinished.hash(), offset, nowNs);
            key.end = cursor.offset();
            key.missFrom(
                    new OffsetAndMetadata(offset, offset == committed.offset() ? committed.leaderEpoch() : -1, ""));
            key.queue.restore(unfinished.waits(), offset);
            keys.takeOver(key, stored.keys().size(), nowNs);
        }
        consumer().seek(name, cursor.end());
    }

    @Override
    public long add(RecordView record) {
        if (scans.isActive()) {
            return scans.add(record);
        }
        scans.onNewRecord();
        if (!cursor.isKnown()) {
            cursor.moveTo(consumer().positionWithEpoch(name));
        } else if (record.offset() < cursor.endOffset() && pendingLoss == null) {
            // The reset policy has moved the consumer back, as after the topic was created again.
            onRecordsLost(record.offset(), context.clock().nanoTime());
        }
        return pendingLoss == null ? cursor.add(record.toRecord()) : 0;
    }

    @Override
    public boolean wouldUseWorker() {
        return !scans.isActive();
    }

    /** Keeps the copies of the retry topic and finishes them first, as {@link PartitionOrdering#onRecordsLost} does. */
    @Override
    public void onRecordsLost(long from, long nowNs) {
        final OffsetAndMetadata position = consumer().positionWithEpoch(name);
        final OffsetAndMetadata start = position.offset() == from ? position : new OffsetAndMetadata(from);
        scans.cancel(nowNs);
        ignoresProgress = needsCommitted;
        if (settings.holdsCopies() && hasCopiesToFinish()) {
            pendingLoss = start;
        } else {
            dropLost(start, nowNs);
        }
    }

    private boolean hasCopiesToFinish() {
        return keys.bytes() > 0 || (cursor.size() > 0 && keys.mayOpen());
    }

    private void dropLost(OffsetAndMetadata start, long nowNs) {
        if (start.offset() > cursor.offset() && cursor.isKnown()) {
            cursor.dropFrom(start.offset());
            return;
        }
        // A crash at a lost offset must not count against the new record.
        keys.search(CrashSearch.none(settings));
        cursor.moveTo(start);
        keys.onRecordsLost(start, nowNs);
        passedBelow = Math.min(passedBelow, start.offset());
        finishedBelow = Math.min(finishedBelow, start.offset());
    }

    @Override
    public boolean onOutOfRange(OffsetOutOfRangeException failure, long nowNs) {
        final OffsetAndMetadata position = needsCommitted ? consumer().positionWithEpoch(name) : null;
        if (position != null && position.offset() < failure.logStartOffset()) {
            // Only the progress tells whether the deleted records were below the cursor. If not, this fails again.
            consumer().seek(name, position);
            return true;
        }
        return scans.onOutOfRange(failure, nowNs);
    }

    @Override
    public void onReadFailed() {
        isHalted = true;
        scans.cancel(context.clock().nanoTime());
    }

    @Override
    public boolean has(Work work, long nowNs) {
        return switch (work) {
            case SUSPECT -> keys.hasSuspect(nowNs);
            case ANY -> keys.hasRetry(nowNs) || has(Work.NEW, nowNs);
            case NEW -> workersWanted(nowNs) > 0;
        };
    }

    private boolean mayPass(long nowNs) {
        final ConsumedRecord next = dueRecord(nowNs);
        return next != null && accepts(keys.get(Progress.hashOf(next.key(), next.offset())));
    }

    /** Returns the first waiting record, unless it must wait for its delay. */
    private @Nullable ConsumedRecord dueRecord(long nowNs) {
        return needsCommitted || delayNs(nowNs) > 0 ? null : cursor.peek();
    }

    @SuppressWarnings("ReferenceEquality")
    private long delayNs(long nowNs) {
        final ConsumedRecord next = settings.holdsCopies() ? cursor.peek() : null;
        if (next != delayed) {
            delayed = next;
            final boolean isDue = next == null || context.retries().waitNs(next) == 0;
            delayEndNs = isDue ? nowNs : context.retries().dueNs(Objects.requireNonNull(next));
        }
        return next == null ? 0 : Deadlines.left(nowNs, delayEndNs);
    }

    /** Returns whether the cursor can pass a record of this key, which is null if it is not open. */
    private boolean accepts(@Nullable OpenKey key) {
        return key == null ? keys.mayOpen() : !key.takesRecords() || !keys.isCrowded();
    }

    @Override
    public @Nullable Turn beginTurn(Work work, @Nullable GroupPositions positions, long nowNs) {
        final OpenKey key = work == Work.SUSPECT ? keys.takeSuspect(nowNs) : nextKey(work == Work.ANY, nowNs);
        if (key == null) {
            return null;
        }
        final long bytesMax = keys.idleBytesMax() / Math.max(TURNS_PER_LIMIT, settings.workers());
        final Turn turn = key.queue.beginTurn(keys.search(), null, bytesMax, nowNs);
        keys.update(key, nowNs);
        return turn;
    }

    /**
     * Retries and other keys alternate. If 100 keys keep failing after 1 s each, a single worker always finds one whose
     * backoff has ended, and would never get to another key.
     */
    private @Nullable OpenKey nextKey(boolean mayRetry, long nowNs) {
        final boolean retries = mayRetry && keys.hasRetry(nowNs) && !(lastWasRetry && has(Work.NEW, nowNs));
        lastWasRetry = retries;
        if (retries || !keys.mayFail()) {
            return retries ? keys.takeRetry(nowNs) : null;
        }
        while (keys.readyCount() == 0 && pass(nowNs)) {
            movedNs = nowNs;
        }
        return keys.takeReady();
    }

    /** Moves the cursor past one record. Returns false if it cannot. */
    private boolean pass(long nowNs) {
        final ConsumedRecord record = dueRecord(nowNs);
        if (record == null) {
            return false;
        }
        final int hash = Progress.hashOf(record.key(), record.offset());
        final OpenKey known = keys.get(hash);
        if (!accepts(known)) {
            return false;
        }
        final OpenKey key = known == null ? keys.open(hash, record.offset(), nowNs) : known;
        key.end = record.offset() + 1;
        if (key.takesRecords()) {
            key.queue.add(record);
            keys.update(key, nowNs);
        } else if (key.missingFrom == null) {
            key.missFrom(cursor.position());
            keys.update(key, nowNs);
        }
        cursor.pass();
        passedBelow = cursor.offset();
        return true;
    }

    @Override
    public void endTurn(Turn ended, long nowNs) {
        keys.endTurn(ended, nowNs);
    }

    @Override
    public int workersWanted(long nowNs) {
        return keys.mayFail() ? keys.readyCount() + (mayPass(nowNs) ? cursor.size() : 0) : 0;
    }

    @Override
    public int demand(long nowNs) {
        return keys.runningCount() + workersWanted(nowNs);
    }

    @Override
    public void tidy(Limits limits, long nowNs) {
        keys.sleepAndWake(nowNs);
        keys.limit(limits.bytesMax() / 2, nowNs);
        if (pendingLoss != null && !hasCopiesToFinish()) {
            dropLost(pendingLoss, nowNs);
            pendingLoss = null;
            consumer().seek(name, cursor.end());
        }
        final boolean isBlocked = cursor.size() > 0 && !keys.mayOpen() && nowNs - movedNs >= BLOCKED_NS;
        if (pendingLoss == null && !isHalted) {
            if (limits.isShort()) {
                freeStalled(isBlocked, nowNs);
            }
            scans.tick(hasEnoughWaiting(limits.bytesMax()), limits.isShort(), nowNs);
        }
        openKeys = keys.size();
        // With 256 workers, slow handlers alone can keep the most keys open. That is no failure.
        reportBlocked(isBlocked && (!keys.mayFail() || 2 * keys.failing() > keys.size()), nowNs);
    }

    /**
     * Frees memory for the partitions that can run. A blocked partition keeps its first waiting record. Without one it
     * would no longer count as blocked, and would fetch the dropped records again at once.
     */
    private void freeStalled(boolean isBlocked, long nowNs) {
        keys.forgetStalled(nowNs);
        if (isBlocked && cursor.size() > 1 && !scans.isActive()) {
            cursor.dropFrom(Objects.requireNonNull(cursor.peek()).offset() + 1);
            consumer().seek(name, cursor.end());
        }
    }

    private void reportBlocked(boolean isBlocked, long nowNs) {
        if (!isBlocked) {
            keysFailure = null;
        } else if (keysFailure == null) {
            keysFailure = report.onTooManyKeys(name, keys.failing(), nowNs);
        }
    }

    @Override
    public long waitNs(long nowNs) {
        final long delayNs = delayNs(nowNs);
        final long backoffNs = keys.backoffNs(nowNs);
        // What is due already waits for a worker, whose end wakes the dispatcher.
        final long dueNs = Math.min(
                delayNs > 0 ? delayNs : Deadlines.FOREVER_NS, backoffNs > 0 ? backoffNs : Deadlines.FOREVER_NS);
        final boolean isBusy = keys.size() > 0 || (cursor.size() > 0 && delayNs == 0);
        return Math.min(Math.min(dueNs, scans.waitNs(nowNs)), isBusy ? WorkerTask.SLICE_NS : Deadlines.FOREVER_NS);
    }

    @Override
    public long bytes() {
        return cursor.bytes() + keys.bytes();
    }

    @Override
    public boolean hasEnough(long bytesMax) {
        return !scans.needsRead() && hasEnoughWaiting(bytesMax);
    }

    /** The waiting records get half of the memory, and the keys the other half. */
    private boolean hasEnoughWaiting(long bytesMax) {
        return cursor.bytes() >= Math.max(1, bytesMax / 2)
                || (cursor.bytes() >= COPIES_BYTES_MAX && settings.holdsCopies())
                || (cursor.size() > 0 && keysFailure != null);
    }

    @Override
    public boolean awaitsLoss() {
        return pendingLoss != null;
    }

    @Override
    public boolean isQuiet() {
        return !needsCommitted && keys.size() == 0 && cursor.size() == 0 && !scans.isActive();
    }

    @Override
    public void clear() {
        keys.clear();
        cursor.clear();
        pendingLoss = null;
        delayed = null;
        openKeys = 0;
        keysFailure = null;
    }

    @Override
    public @Nullable OffsetAndMetadata committable(@Nullable OffsetAndMetadata position, boolean isLast) {
        if (position != null && !needsCommitted && !isHalted && pendingLoss == null && !scans.isActive()) {
            follow(position);
        }
        // During a loss, the stored cursor lets the next owner find it too.
        if (needsCommitted || !cursor.isKnown() || pendingLoss != null) {
            return null;
        }
        OffsetAndMetadata first = cursor.position();
        final List<Progress.Key> unfinished = new ArrayList<>();
        boolean isExiting = false;
        for (OpenKey key : keys.all()) {
            final OffsetAndMetadata at = key.firstUnfinished();
            final Turn turn = key.queue.currentTurn();
            final boolean exits = isLast && turn != null && turn.isExiting();
            isExiting |= exits;
            if (at != null) {
                final int crashes = keys.search().crashesToStore(at.offset(), isLast && !exits ? null : turn);
                unfinished.add(new Progress.Key(key.hash, at.offset(), crashes, key.queue.waitAt(at.offset())));
                first = at.offset() < first.offset() ? at : first;
            }
        }
        finishedBelow = Math.min(passedBelow, first.offset());
        keys.oldestOffset(first.offset());
        final String mark = isLast && !isExiting
                ? keys.search().lastMetadata(first.offset(), !unfinished.isEmpty() || cursor.size() > 0)
                : keys.search().metadata();
        return Positions.with(first, metadata(unfinished, mark));
    }

    /** Applies what the consumer has passed without a record: markers, aborted records, and a reset. */
    private void follow(OffsetAndMetadata position) {
        if (position.offset() < cursor.endOffset()) {
            onRecordsLost(position.offset(), context.clock().nanoTime());
        } else if (cursor.size() == 0 && (position.leaderEpoch() >= 0 || keys.size() == 0)) {
            cursor.moveTo(position);
        }
    }

    /** Without an epoch, the next owner could not tell whether the records below the cursor are still the same. */
    private String metadata(List<Progress.Key> unfinished, String mark) {
        final TopicDescription topic = topics.apply(name.topic());
        final OffsetAndMetadata position = cursor.position();
        return unfinished.isEmpty() || topic == null || position.leaderEpoch() < 0
                ? mark
                : new Progress(position, unfinished, !mark.isEmpty()).encode(topic.topicId(), name.partition());
    }

    @Override
    public long finishedBelow() {
        return finishedBelow;
    }

    @Override
    public ListenerStatus.@Nullable Failure failure(long nowNs) {
        return keys.oldestFailure(nowNs);
    }

    @Override
    public @Nullable Throwable keysFailure() {
        return keysFailure;
    }

    @Override
    public int openKeys() {
        return openKeys;
    }

    @Override
    public int failingKeys() {
        return keys.failing();
    }

    @Override
    public long delayedKeys() {
        return keys.delayed();
    }
}
