package io.tidemark.metadata.image;

import java.util.Comparator;

/**
 * The end of a replica's log. A log with a greater end has all committed records of one with a smaller end: within an
 * epoch every log is a prefix of the leader's, and a replica with a batch from a later epoch matches that epoch's
 * leader on everything before it.
 *
 * @param lastEpoch the leader epoch of the last batch, or -1 if the log is empty
 * @param highWatermark the offset below which the replica knows its records to be committed, or 0; not compared
 */
public record LogEnd(int lastEpoch, long offset, long highWatermark) implements Comparable<LogEnd> {
    /** Reported by a replica that cannot lead because its log is corrupt. */
    public static final LogEnd CORRUPT = new LogEnd(-2, -1);

    private static final Comparator<LogEnd> ORDER =
            Comparator.comparingInt(LogEnd::lastEpoch).thenComparingLong(LogEnd::offset);

    public LogEnd(int lastEpoch, long offset) {
        this(lastEpoch, offset, 0);
    }

    @Override
    public int compareTo(LogEnd other) {
        return ORDER.compare(this, other);
    }
}
