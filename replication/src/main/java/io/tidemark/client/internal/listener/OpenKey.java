package io.tidemark.client.internal.listener;

import io.tidemark.client.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A key with unfinished records below the {@link Cursor}. The first of them are in its queue, and the others only in
 * the log. {@link OpenKeys}, {@link Sleepers} and {@link Scans} keep their state of the key here. Dispatcher's thread
 * only.
 */
final class OpenKey {
    /** See {@link Sleepers}. Only an awake key gets records behind its first. */
    enum State {
        AWAKE,
        ASLEEP,
        WOKEN
    }

    final int hash;
    final RecordQueue queue;

    /** The key's records from here to {@link #end} are not in memory. Null if all are. */
    @Nullable
    OffsetAndMetadata missingFrom;

    /** The key has no record from this offset to the cursor. */
    long end;

    State state = State.AWAKE;
    boolean hasSlept;

    /** When it may be woken, while it is asleep. */
    long wakeNs;

    /** When its first record first failed. */
    long failingSinceNs;

    /** Whether the current scan has shown the key every record since {@link #missingFrom}. */
    boolean isScanning;

    /** The number of the last scan that has reached this key. */
    long lastScan;

    /** Whether the key is listed for a turn. It then has records and no turn. */
    boolean isListed;

    /** Its place in that list: when its backoff ends, or else the offset of its first record. */
    long rank;

    // As last counted by OpenKeys.
    long bytes;
    long idleBytes;
    boolean isRunning;
    boolean isFailing;
    boolean isMissing;

    OpenKey(int hash, RecordQueue queue, long nowNs) {
        this.hash = hash;
        this.queue = queue;
        this.failingSinceNs = nowNs;
    }

    /** Notes that the records from a position on must be read again. */
    void missFrom(OffsetAndMetadata position) {
        if (missingFrom == null || position.offset() < missingFrom.offset()) {
            missingFrom = position;
        }
        isScanning = false;
    }

    /** Returns whether the cursor gives the key its next record. Otherwise that stays in the log. */
    boolean takesRecords() {
        return missingFrom == null && state == State.AWAKE;
    }

    /** Returns whether the key has nothing to run, although records of it are missing. */
    boolean needsScan(long turnNs, long nowNs) {
        return queue.isEmpty() && mayJoinScan() && !isStalled(turnNs, nowNs);
    }

    /** A key must stay missing while its turn has lost records, whose end would drop new ones too. */
    boolean mayJoinScan() {
        return !queue.hasLostRecords() && (state == State.AWAKE || (queue.isEmpty() && queue.turn() == null));
    }

    /** Gives up the missing records below an offset. Returns whether there were any. */
    boolean skipTo(long offset) {
        final boolean skips = missingFrom != null && missingFrom.offset() < offset;
        missingFrom = skips ? new OffsetAndMetadata(offset) : missingFrom;
        return skips;
    }

    /** Notes that nothing is missing, if that is so. Such a key leaves its scan, and so does a sleeper. */
    void checkMissing() {
        if (missingFrom != null && missingFrom.offset() >= end && !queue.hasLostRecords()) {
            missingFrom = null;
        }
        isScanning &= missingFrom != null && state != State.ASLEEP;
    }

    /**
     * A running handler keeps its lost record until it returns, and the key is missing from the position of the loss
     * meanwhile. Suppose that the handler hangs in record 6, the log loses the records from 5 on, and a new record of
     * the key gets offset 8. If the queue took it now, the end of the turn would drop it with everything from 5 on, and
     * it would never be handled.
     */
    void onRecordsLost(OffsetAndMetadata position) {
        queue.onRecordsLost(position.offset());
        end = Math.min(end, position.offset());
        if (queue.hasLostRecords()) {
            missFrom(position);
        }
    }

    /** Returns a position below which every record of the key is finished, or null if all are. */
    @Nullable
    OffsetAndMetadata firstUnfinished() {
        final OffsetAndMetadata queued = queue.firstUnfinished();
        // The queue can be ahead only while its turn has records that the log has lost.
        return queued == null || (missingFrom != null && missingFrom.offset() < queued.offset()) ? missingFrom : queued;
    }

    /** Returns whether the key waits for its backoff, or for a turn that has lasted this long. */
    boolean isStalled(long turnNs, long nowNs) {
        final Turn turn = queue.turn();
        return turn == null ? queue.backoffNs(nowNs) > 0 : nowNs - turn.startNs() >= turnNs;
    }
}
