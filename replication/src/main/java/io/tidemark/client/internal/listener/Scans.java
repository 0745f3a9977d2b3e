package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.RecordView;
import io.tidemark.client.internal.listener.OpenKey.State;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records that open keys have forgotten, or that a former owner of the partition has left unfinished. A
 * <em>scan</em> moves the consumer back for one key, refills each key whose missing records it meets, and returns to
 * the new records. Those then get as much time as the scans have taken. Dispatcher's thread only.
 *
 * <p>Suppose that 250 keys continue after an outage. If each read the log for itself, that would take 250 passes. So a
 * scan gives every key all of its records, and ends for all of them at once when the memory is full. Only a key that
 * forgets records falls behind the others. Two thirds of the reading begin at the lowest key, which so collects those
 * ahead. The keys have the last third in rotation, so that one which is days behind does not hold up the others.
 */
final class Scans {
    /** A scan for a key with few records ends after reading this much, so that new records do not wait long. */
    private static final long BYTES_MAX = 8 << 20;

    /** A scan reads on for a key whose records are missing from this many offsets ahead. */
    private static final long GAP_MAX = 2000;

    /** What a record counts as besides its key and value. */
    private static final int RECORD_BYTES = 100;

    /** A scan that gets nothing for this long ends. Only the read of new records reveals that the log is shorter. */
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(5);

    /** The least time between series of scans, because each seek abandons a request that may wait at the leader. */
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(5);

    /** If there were no new records at the last look, scans follow each other for this long before the next. */
    private static final long SERIES_NS = TimeUnit.MILLISECONDS.toNanos(25);

    private static final Comparator<OpenKey> LOWEST_FIRST = Comparator.comparingLong(Scans::missingFrom);
    private static final Comparator<OpenKey> IN_ROTATION =
            Comparator.<OpenKey>comparingLong(key -> key.lastScan).thenComparing(LOWEST_FIRST);

    private final TopicPartition name;
    private final Turn.Context context;
    private final ListenerReport report;
    private final OpenKeys keys;
    private final Cursor cursor;

    /** The keys that the scan may still serve, lowest first. */
    private final ArrayDeque<OpenKey> members = new ArrayDeque<>();

    private @Nullable Consumer consumer;
    private long count;
    private long nextScanNs;

    /** What scans from the lowest key may read before the rotation's next one. */
    private long leadBytes = BYTES_MAX;

    // Since the new records last had their time.
    private long spentNs;
    private boolean hasSeenNew;

    /** Whether a scan has found the log changed, and the read of new records has yet to tell from which offset on. */
    private boolean expectsLoss;

    private boolean isActive;

    /** Whether the scan began for a woken key. */
    private boolean isProbe;

    // The scan has seen every record from its start up to this position.
    private long offset;
    private int epoch;

    private long startNs;
    private long movedNs;
    private long lastOffset;
    private long readBytes;

    Scans(TopicPartition name, Turn.Context context, ListenerReport report, OpenKeys keys, Cursor cursor) {
        this.name = name;
        this.context = context;
        this.report = report;
        this.keys = keys;
        this.cursor = cursor;
    }

    void onAssigned(Consumer owner) {
        consumer = owner;
        cancel(context.clock().nanoTime());
    }

    private Consumer consumer() {
        return Objects.requireNonNull(consumer);
    }

    boolean isActive() {
        return isActive;
    }

    /** Returns whether the consumer must read, however many records wait. */
    boolean needsRead() {
        return isActive || expectsLoss;
    }

    void onNewRecord() {
        hasSeenNew = true;
        expectsLoss = false;
    }

    /** Ends the scan without a seek, because the consumer has already been moved. */
    void cancel(long nowNs) {
        keys.missing().forEach(key -> key.isScanning = false);
        members.clear();
        isActive = false;
        expectsLoss = false;
        nextScanNs = nowNs;
    }

    /** Returns how long the next call of {@link #tick} can wait. */
    long waitNs(long nowNs) {
        if (isActive) {
            return PAUSE_NS;
        }
        final long leftNs = Deadlines.left(nowNs, nextScanNs);
        return leftNs > 0 && !keys.missing().isEmpty() ? leftNs : Deadlines.FOREVER_NS;
    }

    /**
     * Begins or ends a scan.
     *
     * @param hasEnoughWaiting whether so many new records wait that a scan takes no time from them
     * @param isShort whether the listener polls little for lack of memory. A scan's reply may then wait long behind
     *     those of other partitions, and a new seek would put it at the end again
     */
    void tick(boolean hasEnoughWaiting, boolean isShort, long nowNs) {
        if (isActive) {
            movedNs = isShort ? nowNs : movedNs;
            follow(nowNs);
        } else if (!keys.missing().isEmpty()
                && (Deadlines.passed(nowNs, nextScanNs) || (hasEnoughWaiting && !expectsLoss))) {
            final boolean mayProbe = keys.sleepers().mayScan(nowNs) && keys.hasRoomForWoken();
            keys.missing().stream()
                    .filter(key -> (mayProbe || key.state == State.AWAKE) && key.needsScan(OpenKeys.PATIENCE_NS, nowNs))
                    .min(leadBytes > 0 ? LOWEST_FIRST : IN_ROTATION)
                    .filter(key -> key.state == State.WOKEN || keys.makeRoomForScan(nowNs))
                    .ifPresent(key -> begin(key, nowNs));
        }
    }

    private static long missingFrom(OpenKey key) {
        return Objects.requireNonNull(key.missingFrom).offset();
    }

    private void begin(OpenKey key, long nowNs) {
        final OffsetAndMetadata start = Objects.requireNonNull(key.missingFrom);
        isActive = true;
        isProbe = key.state == State.WOKEN;
        key.lastScan = ++count;
        expectsLoss = false;
        offset = start.offset();
        epoch = start.leaderEpoch();
        lastOffset = offset;
        startNs = nowNs;
        movedNs = nowNs;
        readBytes = 0;
        keys.missing().forEach(other -> other.isScanning = missingFrom(other) >= offset && other.mayJoinScan());
        keys.missing().stream()
                .filter(other -> other.isScanning)
                .sorted(LOWEST_FIRST)
                .forEachOrdered(members::add);
        consumer().seek(name, start);
    }

    /** Takes a record of the scan. Returns the memory that it needs. */
    long add(RecordView record) {
        final long nowNs = context.clock().nanoTime();
        if (record.offset() >= cursor.offset()) {
            offset = record.offset();
            end(nowNs);
            return 0;
        }
        if (record.leaderEpoch() > cursor.epoch() && cursor.epoch() >= 0) {
            // If the cursor has passed offset 59 in epoch 4, a record of epoch 5 at 57 has replaced a lost one. Its key
            // may also have a new record at 55, below the start of the scan, which this one must not overtake.
            abort(nowNs);
            return 0;
        }
        final long bytes = refill(record, nowNs);
        offset = record.offset() + 1;
        epoch = record.leaderEpoch();
        readBytes += RECORD_BYTES + record.keyLength() + record.valueLength();
        report.onReread();
        if (isOver() || (bytes > 0 && keys.isFullForScan())) {
            end(nowNs);
        }
        return bytes;
    }

    private long refill(RecordView record, long nowNs) {
        final OpenKey key = keys.get(Progress.hashOf(record.key(), record.offset()));
        if (key == null || !key.isScanning || record.offset() < missingFrom(key)) {
            return 0;
        }
        final boolean takesRecord = key.state == State.AWAKE || keys.hasRoomForWoken();
        final long bytes = takesRecord ? key.queue.add(record.toRecord()) : 0;
        key.missingFrom = new OffsetAndMetadata(record.offset() + (takesRecord ? 1 : 0), record.leaderEpoch(), "");
        key.isScanning = key.state == State.AWAKE;
        key.lastScan = takesRecord ? count : key.lastScan;
        keys.update(key, nowNs);
        return bytes;
    }

    private boolean isOver() {
        while (!members.isEmpty() && (!members.getFirst().isScanning || offset >= members.getFirst().end)) {
            members.removeFirst();
        }
        return members.isEmpty() || missingFrom(members.getFirst()) > offset + GAP_MAX || readBytes >= BYTES_MAX;
    }

    /** Markers, aborted records and compaction can take the consumer to the cursor without a record. */
    private void follow(long nowNs) {
        // It does not block, because no reset makes the consumer look up an offset during a scan.
        final OffsetAndMetadata position = consumer().positionWithEpoch(name);
        if (position.offset() > offset) {
            offset = position.offset();
            epoch = position.leaderEpoch();
        }
        movedNs = offset == lastOffset ? movedNs : nowNs;
        lastOffset = offset;
        if (isOver() || nowNs - movedNs >= SILENCE_NS) {
            end(nowNs);
        }
    }

    /** See {@link Ordering#onOutOfRange}. */
    boolean onOutOfRange(OffsetOutOfRangeException failure, long nowNs) {
        if (!isActive) {
            return false;
        }
        if (offset >= failure.logStartOffset()) {
            // The log has become shorter, or belongs to a new topic.
            abort(nowNs);
            return true;
        }
        final OffsetReset policy = context.settings().holdsCopies()
                ? OffsetReset.EARLIEST
                : context.settings().consumer().autoOffsetReset();
        if (policy == OffsetReset.NONE
                || (policy == OffsetReset.DEFAULT && failure.logStartOffset() > cursor.endOffset())) {
            return false;
        }
        // Suppose that a key is missing from 100, the log now starts at 300, and the cursor is at 1,000. A reset to the
        // end would complete the scan, and its keys would skip their records from 300 to 999.
        final long retained = Math.min(failure.logStartOffset(), cursor.offset());
        final long from = keys.all().stream()
                .filter(key -> key.missingFrom != null)
                .mapToLong(Scans::missingFrom)
                .reduce(offset, Math::min);
        report.onDeleted(name, from, retained, keys.skipTo(retained, nowNs));
        end(nowNs);
        return true;
    }

    private void abort(long nowNs) {
        end(nowNs);
        expectsLoss = true;
        nextScanNs = nowNs + SILENCE_NS;
    }

    private void end(long nowNs) {
        for (OpenKey key : List.copyOf(keys.missing())) {
            if (key.isScanning && offset > missingFrom(key)) {
                key.missingFrom = new OffsetAndMetadata(offset, epoch, "");
                key.lastScan = count;
                keys.update(key, nowNs);
            }
            key.isScanning = false;
        }
        members.clear();
        isActive = false;
        leadBytes += leadBytes > 0 ? -readBytes : 2 * readBytes;
        if (isProbe) {
            keys.sleepers().onScanned(nowNs - startNs, nowNs);
        }
        spentNs += nowNs - startNs;
        nextScanNs = nowNs;
        if (hasSeenNew || spentNs >= SERIES_NS) {
            // The last scan's time suffices for a round trip to the leader.
            nextScanNs += Math.max(PAUSE_NS, hasSeenNew ? spentNs : nowNs - startNs);
            spentNs = 0;
            hasSeenNew = false;
        }
        // With the epoch, the leader tells the consumer if the log has lost records below this position.
        consumer().seek(name, cursor.end());
    }
}
