package io.tidemark.log.recovery;

import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SegmentsHash;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * What the files other than its segments say about a log that is not open.
 *
 * @param lastStop how it was stopped
 * @param recoveryPoint the checkpoint from which recovery reads
 * @param flushedOffset no record below this was unflushed; at least the recovery point
 * @param logStart records below this were deleted
 * @param isStartRecorded whether a first segment above {@code logStart} proves that a file is missing
 * @param closedSizeBytes bytes that it had when it was closed, 0 if unknown
 * @param isImported whether it was written elsewhere and has not been opened here
 * @param hasFailed whether a write or fsync failed, after which the kernel may have dropped unflushed pages
 * @param reservedEnd no marker or empty segment may take the log end below this, because readers have seen those
 *     offsets; -1 if a leader assigns them
 * @param compactedEnd compaction cannot have left a gap above this before the last batch
 * @param mayBeReplaced whether another program may have replaced the files of its data directory
 * @param copied null unless the files were copied while the log ran. Then {@code flushedOffset} is that of the
 *     original, and this is what the bounds file says about the segments
 */
public record LogEvidence(
        LastStop lastStop,
        long recoveryPoint,
        long flushedOffset,
        long logStart,
        boolean isStartRecorded,
        long closedSizeBytes,
        boolean isImported,
        boolean hasFailed,
        long reservedEnd,
        long compactedEnd,
        boolean mayBeReplaced,
        @Nullable SegmentsHash copied) {

    /** A log that has just been created. */
    public static final LogEvidence NEW =
            new LogEvidence(LastStop.PROCESS_ENDED, 0, 0, 0, false, 0, false, false, 0, 0, false, null);

    public boolean isLiveCopy() {
        return copied != null;
    }

    /** Whether the files have all that the log wrote to them, with or without an fsync. */
    public boolean wasOnlyKilled() {
        return lastStop == LastStop.PROCESS_ENDED && !hasFailed && !isImported && !mayBeReplaced && !isLiveCopy();
    }

    /** Describes a live copy that ends below the flushed offset. */
    public String describeLack(Path directory, long endOffset) {
        return "the log is a copy of a running log, and lacks records that the original flushed during the copy:"
                + " directory=" + directory + ", fromOffset=" + endOffset + ", nextOffset=" + flushedOffset
                + "; the copy continues at fromOffset. Log.backup makes a copy of one moment";
    }

    /** Whether flushed records between the log start and a first segment with this base offset are missing. */
    public boolean lacksStart(long firstBase) {
        return isStartRecorded && !isLiveCopy() && Math.min(firstBase, flushedOffset) > logStart;
    }

    /** Whether the last batch of the log may start above {@code previousEnd}. No later batch can tell. */
    public boolean allowsFinalGap(SegmentDirectory logDir, long segmentBase, long previousEnd, long lastOffset)
            throws IOException {
        final boolean wasCompacted = logDir.fileSystem().exists(LogFile.CLEANER.in(logDir.directory()));
        final long cleanedOffset = CleanerCheckpoint.read(logDir, 0).cleanedOffset();
        if (isImported
                || (wasCompacted
                        && lastStop != LastStop.CLEAN
                        && (cleanedOffset == 0 || cleanedOffset > segmentBase))) {
            // An interrupted truncation can leave a compacted segment at the end.
            return true;
        }
        // A flush ends with a batch.
        final boolean crossesFlush = previousEnd < flushedOffset && lastOffset >= flushedOffset;
        final boolean mayBeCompacted = wasCompacted && previousEnd < compactedEnd;
        return !crossesFlush && (mayBeCompacted || SegmentGaps.mayBeCopied(logDir.fileSystem(), logDir.directory()));
    }

    /** Whether a truncation marker is left from before the records that it would cut were flushed. */
    public boolean isStale(TruncationMarker mark, long fileSize, long nextBase) {
        return mark.sizeBytes() < fileSize && mark.endOffset() < Math.min(reservedEnd, nextBase);
    }
}
