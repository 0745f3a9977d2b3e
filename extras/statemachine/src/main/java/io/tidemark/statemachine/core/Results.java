package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The digests of one host's results, which {@link Agreement} publishes and compares. Each snapshot request starts an
 * interval with a new digest, so a restored host needs no earlier one.
 */
final class Results {
    /** How far a vote may follow the last command that it covers, unless that is the last of its interval. */
    private static final int WINDOW = 1 << 16;

    private static final int INTERVALS_MAX = 8;
    private static final long[] BYTE_HASHES = new long[256];

    static {
        Arrays.setAll(BYTE_HASHES, value -> mix(value + 1L));
    }

    /** The digest after each recent command, by offset. */
    private final int[] digests = new int[WINDOW];

    /** The last intervals that had commands, oldest first. */
    private final ArrayDeque<Interval> earlier = new ArrayDeque<>();

    private Interval current = new Interval(0);
    private long ownEnd;

    /** The offset of the checkpoint from which the host continued. It has no earlier entries in {@code digests}. */
    private long resumedAt;

    /** The commands between two snapshot requests. */
    static final class Interval {
        final long start;
        /** The offset after the last command. */
        long end;

        long digest;
        private boolean hasDiffered;

        /** Whether it starts at no request, so that no other host knows it. */
        private boolean isPrivate;

        private Interval(long start) {
            this.start = start;
            this.end = start;
        }
    }

    /** What a digest of another host says about this host's results. */
    enum Match {
        SAME,
        DIFFERENT,
        UNKNOWN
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
        if (current.end > current.start) {
            earlier.add(current);
        }
        if (earlier.size() > INTERVALS_MAX) {
            earlier.removeFirst();
        }
        current = new Interval(offset);
    }

    void onRestored(long offset) {
        earlier.clear();
        current = new Interval(offset);
    }

    /** Compares the digest of the commands from {@code start} to {@code end}, which a record at an offset has. */
    Match compare(long offset, long start, long end, int digest) {
        final Interval interval = after(end - 1);
        if (interval.start != start
                || end <= start
                || end > interval.end
                || (end < interval.end && (offset - end >= WINDOW || end <= resumedAt))) {
            return Match.UNKNOWN;
        }
        final boolean isSame = digest == (end == interval.end ? (int) interval.digest : digests[slotOf(end - 1)]);
        interval.hasDiffered |= !isSame;
        return isSame ? Match.SAME : Match.DIFFERENT;
    }

    /** Returns the oldest interval that ends after an offset, or else the current one. */
    Interval after(long offset) {
        for (Interval interval : earlier) {
            if (interval.end > offset) {
                return interval;
            }
        }
        return current;
    }

    /** Returns the offset after the last command, or 0 if this host has no result. */
    long end() {
        if (current.end > current.start) {
            return current.end;
        }
        return earlier.isEmpty() ? 0 : earlier.getLast().end;
    }

    /** Returns the offset after the last command that this host submitted. */
    long ownEnd() {
        return ownEnd;
    }

    boolean isPrivate() {
        return current.isPrivate;
    }

    /**
     * Writes what a host needs to continue at an offset. The next start may run other code, so it does not continue a
     * digest that has differed: hosts with the same code would then differ from each other.
     */
    void write(DataOutput out, long nextOffset) throws IOException {
        final Interval kept = current.hasDiffered || current.isPrivate ? new Interval(nextOffset) : current;
        // For release 0.4, this says that there is no earlier interval, and that this one is recorded to its end.
        out.writeInt(0);
        for (long value : new long[] {kept.start, kept.end, kept.digest, kept.end, 0}) {
            out.writeLong(value);
        }
    }

    /** Leaves the digests unread that release 0.4 wrote at the end. */
    void read(DataInput in, long nextOffset, boolean hasDiffered) throws IOException {
        for (int count = in.readInt(); count >= 0; count--) {
            current = new Interval(in.readLong());
            current.end = in.readLong();
            current.digest = in.readLong();
            in.skipBytes(2 * Long.BYTES);
        }
        if (hasDiffered) {
            current = new Interval(nextOffset);
        }
        current.isPrivate = current.start == nextOffset;
        resumedAt = nextOffset;
    }
}
