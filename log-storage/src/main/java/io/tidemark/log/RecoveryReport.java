package io.tidemark.log;

/**
 * The recovery work done when a log was opened.
 *
 * @param scanned whether batches were validated after an unclean shutdown
 * @param scannedBytes the size of the valid batches scanned
 * @param cutBytes bytes truncated after the last valid batch, including preallocated space
 * @param droppedSegments segments removed after a torn write
 * @param lostOffsets the number of flushed offsets missing at the log end, to be restored or fetched from another
 *     replica. For the copy of a running log, it includes those before the first segment, unless the archive has them
 */
public record RecoveryReport(boolean scanned, long scannedBytes, long cutBytes, int droppedSegments, long lostOffsets) {
    /** The report of a log that needed no recovery. */
    public static final RecoveryReport NOTHING = new RecoveryReport(false, 0, 0, 0, 0);
}
