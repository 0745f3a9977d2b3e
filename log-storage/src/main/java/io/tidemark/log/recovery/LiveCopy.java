package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SegmentVersions;
import io.tidemark.log.checkpoint.SegmentVersions.Version;
import io.tidemark.log.checkpoint.SegmentsHash;
import io.tidemark.log.checkpoint.UnadvisedCorruption;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.util.List;

/**
 * The rules for a copy that was made file by file while its log ran. It may lack records at either end, but must
 * otherwise have the latest record of each key. Changes no file.
 */
final class LiveCopy {
    private static final int SECTOR_BYTES = 512;

    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final SegmentsHash expected;
    private final long startOffset;
    private final long flushedOffset;

    LiveCopy(SegmentDirectory logDir, SegmentsHash expected, long startOffset, long flushedOffset) {
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.expected = expected;
        this.startOffset = startOffset;
        this.flushedOffset = flushedOffset;
    }

    /** Returns the first segment that has records of the log and is not known to reach the next one. */
    int firstToScan(List<FoundSegment> found) {
        int first = firstOfLog(found);
        while (first < found.size() - 1 && endOf(found.get(first)) == found.get(first + 1).baseOffset) {
            first++;
        }
        return first;
    }

    /** Returns the first segment that is not wholly below the log start. */
    int firstOfLog(List<FoundSegment> found) {
        int first = 0;
        while (first < found.size() - 1 && found.get(first + 1).baseOffset <= startOffset) {
            first++;
        }
        return first;
    }

    private long endOf(FoundSegment segment) {
        return logDir.summarizedEnd(segment.baseOffset, segment.size);
    }

    /** Whether the invalid bytes at a position show that the segment was copied while it was the active one. */
    boolean wasActive(FoundSegment segment, FileHandle file, long position, long endOffset, long nextBase)
            throws IOException {
        final BatchSearch search = new BatchSearch(file, segment.size);
        if (nextBase != Long.MAX_VALUE
                && (endOf(segment) >= 0 || (endOffset != nextBase && !search.hasZeroTailAfter(position)))) {
            return false;
        }
        final BatchSearch.Frame last = endOffset >= flushedOffset ? null : search.lastBatchFrom(position, endOffset);
        if (last == null) {
            return true;
        }
        final boolean wentOn = nextBase != Long.MAX_VALUE || last.baseOffset() + last.offsets() < flushedOffset;
        return isUnwritten(search, position, endOffset, wentOn);
    }

    /**
     * Whether the copying tool read a batch before the writer had finished it, and then fell behind the writer. A bad
     * sector leaves such zeros too. So if a sector begins with them, the copy must also show that the writer went on.
     */
    private static boolean isUnwritten(BatchSearch search, long position, long offset, boolean wentOn)
            throws IOException {
        final long lengthEnd = position + BatchDescriptor.LENGTH_OVERHEAD;
        final boolean beginsSector = lengthEnd % SECTOR_BYTES <= BatchDescriptor.LENGTH_OVERHEAD + 1;
        return search.isUnfinishedAppend(position, offset) && (!beginsSector || wentOn);
    }

    /** Throws if records are missing between a complete segment and the next one. */
    void requireNoGap(FoundSegment segment, long endOffset, long nextBase) throws IOException {
        if (nextBase != Long.MAX_VALUE
                && endOffset < nextBase
                && !SegmentGaps.isLegal(fileSystem, logDir.directory(), segment.baseOffset, nextBase)) {
            throw new CorruptLogException("a segment is missing or incomplete: directory=" + logDir.directory()
                    + ", fromOffset=" + endOffset + ", nextOffset=" + nextBase
                    + "; the original may have merged or deleted it before the copy reached it");
        }
    }

    /**
     * Throws unless each key has the value that it had when the log ended at {@code endOffset}. That is so if the
     * segments are from one moment, or if the copy has all that compaction relied on when it wrote each of them.
     *
     * @param segments those that remain, after the scan
     */
    void requireEveryKey(List<FoundSegment> segments, long endOffset) throws IOException {
        final List<FoundSegment> ofLog = segments.subList(firstOfLog(segments), segments.size());
        if (!SegmentGaps.mayBeInsideSegments(fileSystem, logDir.directory()) || isOneState(ofLog, endOffset)) {
            return;
        }
        final CleanerCheckpoint cleaner = CleanerCheckpoint.read(logDir, 0);
        final long start = Math.max(startOffset, ofLog.get(0).baseOffset);
        // The segments after the present one may lack the tombstones below this offset. -1 while none is compacted.
        long removedBelow = -1;
        long end = endOffset;
        for (int i = ofLog.size() - 1; i >= 0; i--) {
            final FoundSegment segment = ofLog.get(i);
            final Version version =
                    cleaner.segments().of(new SegmentVersions.Key(segment.baseOffset, end, sizeOf(segment)));
            if (removedBelow > Math.max(end, version.safeBelow())
                    || (removedBelow >= 0 && version.isReplaced() && hasTransaction(segment))) {
                throw mixed(
                        segment,
                        "it is older than a later segment that has lost tombstones or transaction markers,"
                                + " so deleted records may be back");
            }
            if (hasCompactedBatch(List.of(segment))) {
                if (!version.isListed()) {
                    throw mixed(
                            segment,
                            "the copy's " + LogFile.CLEANER.text() + " does not list it, so keys may be missing");
                }
                if (version.fromOffset() > start || version.toOffset() > endOffset) {
                    throw mixed(
                            segment,
                            "it was compacted against the offsets from " + version.fromOffset() + " up to "
                                    + version.toOffset() + ", but the copy has those from " + start + " up to "
                                    + endOffset
                                    + ", so keys may be missing");
                }
                removedBelow =
                        Math.max(removedBelow, Math.min(end, Math.min(cleaner.removedBelow(), version.safeBelow())));
            }
            end = segment.baseOffset;
        }
    }

    private static CorruptLogException mixed(FoundSegment segment, String problem) {
        return new UnadvisedCorruption(
                "compaction replaced segments while they were copied: file=" + segment.path + ", problem=" + problem);
    }

    private boolean isOneState(List<FoundSegment> segments, long endOffset) throws IOException {
        final boolean hasCleanedPart = CleanerCheckpoint.read(logDir, 0).cleanedOffset() <= endOffset;
        if (!expected.isKnown()) {
            return hasCleanedPart;
        }
        long hash = SegmentsHash.EMPTY;
        int hashed = 0;
        for (; hashed < segments.size() && segments.get(hashed).baseOffset < expected.below(); hashed++) {
            hash = SegmentsHash.with(hash, segments.get(hashed).baseOffset, sizeOf(segments.get(hashed)));
        }
        // A log that took its batches from elsewhere can have gaps that its own compaction did not make.
        final boolean hasOtherGaps = fileSystem.exists(LogFile.GAPS.in(logDir.directory()))
                || fileSystem.exists(LogFile.IMPORTED.in(logDir.directory()));
        return expected.matches(hash)
                && (hasOtherGaps ? hasCleanedPart : !hasCompactedBatch(segments.subList(hashed, segments.size())));
    }

    private static int sizeOf(FoundSegment segment) {
        return segment.isScanned() ? segment.validSize : segment.size;
    }

    private boolean hasTransaction(FoundSegment segment) throws IOException {
        try (FileHandle file = fileSystem.open(segment.path, OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(file, 0, sizeOf(segment), false);
            while (scanner.next()) {
                if (scanner.isTransactional()) {
                    return true;
                }
            }
            return false;
        }
    }

    private boolean hasCompactedBatch(List<FoundSegment> segments) throws IOException {
        for (final FoundSegment segment : segments) {
            try (FileHandle file = fileSystem.open(segment.path, OpenMode.READ)) {
                final BatchScanner scanner = new BatchScanner(file, 0, sizeOf(segment), false);
                long next = segment.baseOffset;
                while (scanner.next()) {
                    if (scanner.baseOffset() > next || scanner.isCompacted()) {
                        return true;
                    }
                    next = scanner.lastOffset() + 1;
                }
            }
        }
        return false;
    }
}
