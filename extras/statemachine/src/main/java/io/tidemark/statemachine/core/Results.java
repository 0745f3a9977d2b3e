package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Compares a host's results with those that the log records, and says when the host should record its own.
 *
 * <p>Each snapshot request starts an interval with a new digest, so a restored host needs no earlier one. A record has
 * the digest of an interval up to an offset. It counts only if its host had passed the comparison with the last record
 * that counted. The records that count therefore never contradict each other, and some code can replay the log.
 */
public final class Results {
    /** How far a record may follow the last command that it covers, unless that is the last of its interval. */
    private static final int WINDOW = 1 << 16;

    private static final int INTERVALS_MAX = 8;
    private static final long OWN_DELAY_NS = 50_000_000;

    /** Lets the submitter record first, because its results are those that callers have seen. */
    private static final long OTHER_DELAY_NS = 1_000_000_000;

    private static final long[] BYTE_HASHES = new long[256];

    static {
        Arrays.setAll(BYTE_HASHES, value -> mix(value + 1L));
    }

    private final long host;

    /** The digest after each recent command, by offset. */
    private final int[] digests = new int[WINDOW];

    /** The earlier intervals that are not recorded to their end, oldest first. */
    private final ArrayDeque<Interval> earlier = new ArrayDeque<>();

    private Interval current = new Interval(0);
    private long divergedBelow = -1;

    private long ownEnd;
    private long sentEnd;
    private long sentNs;
    private boolean isWaiting;
    private long waitingSinceNs;

    private static final class Interval {
        final long start;
        /** The offset after the last command. */
        long end;

        long digest;
        long recordedEnd;
        long recorder;

        Interval(long start) {
            this.start = start;
            this.end = start;
            this.recordedEnd = start;
        }

        boolean isRecorded() {
            return recordedEnd == end;
        }
    }

    Results(long host) {
        this.host = host;
    }

    /** The finalizer of SplitMix64. */
    static long mix(long value) {
        final long first = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
        final long second = (first ^ (first >>> 27)) * 0x94D049BB133111EBL;
        return second ^ (second >>> 31);
    }

    /** Ignores the order of a result's bytes, because the encoding of a set or map can differ between JVMs. */
    void add(long offset, byte @Nullable [] result, boolean isOwn) {
        long hash = offset;
        if (result != null) {
            hash++;
            for (byte value : result) {
                hash += BYTE_HASHES[value & 0xFF];
            }
        }
        current.digest = mix(current.digest + hash);
        current.end = offset + 1;
        digests[slotOf(offset)] = (int) current.digest;
        if (isOwn) {
            ownEnd = offset + 1;
        }
    }

    private static int slotOf(long offset) {
        return (int) offset & (WINDOW - 1);
    }

    void onSnapshotRequest(long offset) {
        if (!current.isRecorded()) {
            earlier.add(current);
        }
        if (earlier.size() > INTERVALS_MAX) {
            earlier.removeFirst();
        }
        current = new Interval(offset);
    }

    /** Starts again at a snapshot, which has replaced any state that had diverged. */
    void onRestored(long offset) {
        earlier.clear();
        current = new Interval(offset);
        divergedBelow = -1;
    }

    void onRecord(long offset, ByteBuffer fields) {
        final long recorder = fields.getLong();
        final Interval interval = find(fields.getLong());
        final long from = fields.getLong();
        final long end = fields.getLong();
        if (interval == null
                || (from != interval.recordedEnd && recorder != interval.recorder)
                || end <= interval.recordedEnd
                || end > interval.end
                || (end < interval.end && offset - end >= WINDOW)) {
            return;
        }
        final int digest = end == interval.end ? (int) interval.digest : digests[slotOf(end - 1)];
        if (digest != (int) fields.getLong() && divergedBelow < 0) {
            divergedBelow = end;
        }
        interval.recordedEnd = end;
        interval.recorder = recorder;
        earlier.removeIf(Interval::isRecorded);
        isWaiting = false;
        if (recorder != host) {
            // It has made the records void that this host has in flight.
            sentEnd = 0;
        }
    }

    private @Nullable Interval find(long start) {
        for (Interval interval : earlier) {
            if (interval.start == start) {
                return interval;
            }
        }
        return current.start == start ? current : null;
    }

    /** Returns an offset below which a result of this host differs from the recorded one, or -1. */
    public long divergedBelow() {
        return divergedBelow;
    }

    /** Returns whether all results before a snapshot request have been compared. */
    public boolean isComparedBelow(long requestOffset) {
        return earlier.isEmpty() || earlier.getFirst().start >= requestOffset;
    }

    /** Returns whether this host has results that {@link #poll} may record later. */
    public boolean hasUnrecorded() {
        return divergedBelow < 0 && !oldest().isRecorded();
    }

    private Interval oldest() {
        return earlier.isEmpty() ? current : earlier.getFirst();
    }

    /**
     * Returns a record to append, or null if none is due. Call it only once the host has caught up.
     *
     * @param isUrgent whether a snapshot waits for the comparison, or the host is closing
     */
    public byte @Nullable [] poll(long nowNs, boolean isUrgent) {
        if (!hasUnrecorded()) {
            return null;
        }
        if (!isWaiting) {
            isWaiting = true;
            waitingSinceNs = nowNs;
        }
        final Interval interval = oldest();
        final boolean isOwnDue =
                ownEnd > Math.max(sentEnd, interval.recordedEnd) && (sentEnd == 0 || nowNs - sentNs >= OWN_DELAY_NS);
        if (!(interval.end > sentEnd && (isUrgent || isOwnDue)) && nowNs - waitingSinceNs < OTHER_DELAY_NS) {
            return null;
        }
        sentEnd = interval.end;
        sentNs = nowNs;
        waitingSinceNs = nowNs;
        return Records.results(host, interval.start, interval.recordedEnd, interval.end, (int) interval.digest);
    }

    /** Writes what a host needs to continue at an offset. */
    void write(DataOutput out, long nextOffset) throws IOException {
        out.writeLong(divergedBelow);
        out.writeInt(earlier.size());
        for (Interval interval : earlier) {
            write(out, interval);
        }
        write(out, current);
        for (long offset = firstNeeded(nextOffset); offset < current.end; offset++) {
            out.writeInt(digests[slotOf(offset)]);
        }
    }

    private static void write(DataOutput out, Interval interval) throws IOException {
        out.writeLong(interval.start);
        out.writeLong(interval.end);
        out.writeLong(interval.digest);
        out.writeLong(interval.recordedEnd);
        out.writeLong(interval.recorder);
    }

    void read(DataInput in, long nextOffset) throws IOException {
        divergedBelow = in.readLong();
        for (int count = in.readInt(); count > 0; count--) {
            earlier.add(readInterval(in));
        }
        current = readInterval(in);
        for (long offset = firstNeeded(nextOffset); offset < current.end; offset++) {
            digests[slotOf(offset)] = in.readInt();
        }
    }

    private static Interval readInterval(DataInput in) throws IOException {
        final Interval interval = new Interval(in.readLong());
        interval.end = in.readLong();
        interval.digest = in.readLong();
        interval.recordedEnd = in.readLong();
        interval.recorder = in.readLong();
        return interval;
    }

    private long firstNeeded(long nextOffset) {
        return Math.max(oldest().recordedEnd, nextOffset - WINDOW);
    }
}
