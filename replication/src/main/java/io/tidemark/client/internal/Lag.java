package io.tidemark.client.internal;

/**
 * The lag of a group, for the command line, the metrics and the status page: the offsets from the group's position to
 * the partition's last record. The markers and aborted records after that record do not count.
 */
public final class Lag {
    private Lag() {}

    /** Returns the offset at which a group continues. {@code committed} is negative if the group has no offset. */
    public static long position(long committed, long logStart) {
        return Math.max(committed, logStart);
    }

    /** Returns the lag, given the offset after the last record, or else the high watermark. */
    public static long of(long committed, long logStart, long recordEnd) {
        return Math.max(0, recordEnd - position(committed, logStart));
    }
}
