package io.tidemark.log.segment;

/**
 * Decides when a segment rolls before it has {@code segmentBytes}. Only whole segments free space, so a segment must be
 * small against the disk and against what the log keeps. A roll deletes nothing.
 */
public final class RollPolicy {
    /** Only a tiny disk has smaller segments, because a roll costs several files and fsyncs. */
    public static final int BYTES_MIN = 1 << 20;

    private static final int RETENTION_PART = 4;
    private static final int DISK_PART = 16;
    /** While nothing can be deleted, the number of segments grows only with the logarithm of the log's size. */
    private static final int LOG_PART = 64;

    /** Bounds the number of segments where the reserve is small against the log. */
    private static final int COPIED_LOG_PART = 1024;

    private static final int TINY_BYTES_MIN = 64 << 10;
    private static final int CLOSED_BYTES_MIN = 32 << 20;

    private RollPolicy() {}

    /** Whether a standalone log rolls when it is closed. An open loads the indexes of the active segment only. */
    public static boolean isDueAtClose(long activeBytes) {
        return activeBytes >= CLOSED_BYTES_MIN;
    }

    /**
     * Returns the size of a log's next segment.
     *
     * @param retentionBytes {@link Long#MAX_VALUE} if the log is not limited by size
     */
    public static int segmentBytes(int configured, long retentionBytes, long diskBytes, long logBytes) {
        final long part = Math.min(retentionBytes / RETENTION_PART, diskBytes / DISK_PART);
        return (int) Math.min(configured, Math.max(part, Math.max(BYTES_MIN, logBytes / LOG_PART)));
    }

    /**
     * Lowers the size of a segment that may have to be copied on a full disk.
     *
     * @param roomBytes what the disk reserve has for a copy. If that is very little, the reserve grows instead.
     */
    public static int copiedBytes(int segmentBytes, long roomBytes, long diskBytes, long logBytes) {
        final long least = Math.max(TINY_BYTES_MIN, Math.min(BYTES_MIN, diskBytes / LOG_PART));
        return (int) Math.min(segmentBytes, Math.max(roomBytes, Math.max(least, logBytes / COPIED_LOG_PART)));
    }

    /** Whether the active segment is mostly below the log start. It can be deleted soon if it rolls now. */
    public static boolean isMostlyDeleted(long activeBytes, long deletedBytes) {
        return deletedBytes >= Math.max(BYTES_MIN, activeBytes / 2);
    }

    /** Whether the active segment alone exceeds {@code retentionBytes}, as it can after that was lowered. */
    public static boolean exceedsRetention(long activeBytes, long retentionBytes) {
        return activeBytes > Math.max(BYTES_MIN, retentionBytes);
    }
}
