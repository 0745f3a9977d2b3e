package io.tidemark.log.segment;

import org.jspecify.annotations.Nullable;

/**
 * The whole batches of a segment that this process has appended, or checksummed and found in order. Truncation and
 * compaction create new segments, which start with none. At most {@value #RANGES_MAX} separate ranges are remembered,
 * and the shortest is forgotten first. Thread-safe.
 */
public final class VerifiedBytes {
    private static final int RANGES_MAX = 4;

    /** Appends start here, so they need not report themselves. */
    private volatile int appendedFrom;
    /** Pairs of start and end that do not touch. Unused pairs are empty. */
    private int @Nullable [] ranges;
    /** The same for batches of which only the offsets were checked. */
    private int @Nullable [] orderedRanges;

    VerifiedBytes(int appendedFrom) {
        this.appendedFrom = appendedFrom;
    }

    /** Returns a position up to which the bytes from this one on are verified. It may be beyond the segment's end. */
    public int endOf(int position) {
        if (position >= appendedFrom) {
            return Integer.MAX_VALUE;
        }
        synchronized (this) {
            return endOf(ranges, position);
        }
    }

    /** Like {@link #endOf}, for batches whose offsets are right, whether or not they were checksummed. */
    public int endOfOrdered(int position) {
        if (position >= appendedFrom) {
            return Integer.MAX_VALUE;
        }
        synchronized (this) {
            return Math.max(endOf(ranges, position), endOf(orderedRanges, position));
        }
    }

    private static int endOf(int @Nullable [] known, int position) {
        for (int i = 0; known != null && i < known.length; i += 2) {
            if (known[i] <= position && position < known[i + 1]) {
                return known[i + 1];
            }
        }
        return position;
    }

    /** Remembers batches whose checksums matched. */
    public void add(int from, int to) {
        if (from < appendedFrom) {
            synchronized (this) {
                ranges = with(ranges, from, to);
            }
        }
    }

    /** Remembers batches whose offsets are right. */
    public synchronized void addOrdered(int from, int to) {
        if (from < appendedFrom) {
            orderedRanges = with(orderedRanges, from, to);
        }
    }

    private static int[] with(int @Nullable [] before, int from, int to) {
        final int[] known = before == null ? new int[2 * RANGES_MAX] : before;
        int start = from;
        int end = to;
        int shortest = 0;
        for (int i = 0; i < known.length; i += 2) {
            if (known[i] <= end && start <= known[i + 1]) {
                start = Math.min(start, known[i]);
                end = Math.max(end, known[i + 1]);
                known[i] = 0;
                known[i + 1] = 0;
            }
            if (known[i + 1] - known[i] < known[shortest + 1] - known[shortest]) {
                shortest = i;
            }
        }
        known[shortest] = start;
        known[shortest + 1] = end;
        return known;
    }

    /** Forgets everything, including later appends, because the file has changed or cannot be read. */
    public synchronized void forget() {
        appendedFrom = Integer.MAX_VALUE;
        ranges = null;
        orderedRanges = null;
    }
}
