package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.LeaderEpochs;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.UnadvisedCorruption;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.FlushedPrefix;
import io.tidemark.log.segment.IndexBuilder;
import io.tidemark.log.segment.PooledBuffer;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.segment.UnsupportedBatch;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the offsets, epochs and checksums of the segments from the recovery point on, builds their indexes, and finds
 * where the log ends. It accepts a torn tail, throws for anything else, and changes no file. Single use, one thread.
 *
 * <p>After a kill it skips each segment's {@link FlushedPrefix}, whose batches are checked when they are read.
 */
final class TailScan {
    private static final String FOLLOWED = "corruption followed by other records";

    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final LogEvidence evidence;
    private final List<FoundSegment> found;
    private final @Nullable LiveCopy copy;
    private LeaderEpochs epochs = LeaderEpochs.EMPTY;
    /** Where the next batch should start. */
    private long endOffset;

    private long batchesEnd;
    private int lastEpoch = BatchDescriptor.NO_EPOCH;
    private int secondLastEpoch = BatchDescriptor.NO_EPOCH;
    private long scannedBytes;
    private boolean areGapsLegal;
    private @Nullable CorruptLogException raisedEpoch;

    TailScan(SegmentDirectory logDir, LogEvidence evidence, List<FoundSegment> found, @Nullable LiveCopy copy) {
        this.copy = copy;
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.evidence = evidence;
        this.found = found;
    }

    /** Sets {@code validSize} of each segment from {@code first} on, and returns the last one of the log. */
    int run(int first) throws IOException {
        batchesEnd = found.get(first).baseOffset;
        int number = first;
        while (scan(number) && number < found.size() - 1) {
            number++;
        }
        return number;
    }

    /** Returns the end of the last batch that passed the checks. */
    long batchesEnd() {
        return batchesEnd;
    }

    LeaderEpochs epochs() {
        return epochs;
    }

    long scannedBytes() {
        return scannedBytes;
    }

    /** Throws if the log ends only because its last batch has a higher epoch than the intact batch after it. */
    void requireNoRaisedEpoch() {
        if (raisedEpoch != null) {
            throw raisedEpoch;
        }
    }

    /** Checks one segment. Returns false if all later segments must be removed. */
    private boolean scan(int number) throws IOException {
        final FoundSegment segment = found.get(number);
        final boolean isLast = number == found.size() - 1;
        final long nextBase = isLast ? Long.MAX_VALUE : found.get(number + 1).baseOffset;
        endOffset = segment.baseOffset;
        final FlushedPrefix prefix = skipFlushed(segment, nextBase);
        final IndexBuilder builder = prefix != null ? prefix.indexes() : new IndexBuilder(logDir, segment.baseOffset);
        segment.index = builder.index();
        segment.times = builder.times();
        try (FileHandle file = fileSystem.open(segment.path, OpenMode.READ);
                PooledBuffer window = PooledBuffer.acquire()) {
            final int from = prefix != null ? prefix.sizeBytes() : 0;
            final BatchScanner scanner = new BatchScanner(file, from, segment.size, true, window.bytes());
            String problem = null;
            while (problem == null && scanner.next()) {
                if (endOffset == nextBase && scanner.baseOffset() >= nextBase) {
                    // Leftover bytes from the truncation that started the next segment.
                    segment.validSize = (int) scanner.position();
                    return true;
                }
                problem = orderProblem(scanner, nextBase);
                if (problem == null && scanner.baseOffset() > endOffset) {
                    problem = gapProblem(segment, scanner, isLast);
                }
                if (problem == null) {
                    accept(scanner, segment, builder);
                }
            }
            final int end = (int) scanner.position();
            segment.validSize = end;
            if (problem == null && scanner.defect() == BatchDefect.NONE) {
                if (copy != null) {
                    copy.requireNoGap(segment, endOffset, nextBase);
                    return true;
                }
                return !isHole(nextBase);
            }
            final UnsupportedBatch unsupported = evidence.isImported() && problem != null
                    ? new UnsupportedBatch(segment.path, end, problem, false)
                    : UnsupportedBatch.at(file, segment.path, end, segment.size);
            if (unsupported == null || !unsupported.isChecksummed()) {
                requireTornTail(number, file, scanner, problem);
            }
            if (unsupported != null) {
                throw unsupported.toException();
            }
            return copy != null && endOffset == nextBase;
        } finally {
            builder.finish();
        }
    }

    /** Continues behind a segment's flushed prefix and returns it, or returns null if anything is in doubt. */
    private @Nullable FlushedPrefix skipFlushed(FoundSegment segment, long nextBase) throws IOException {
        final FlushedPrefix prefix =
                evidence.wasOnlyKilled() ? FlushedPrefix.read(logDir, segment.baseOffset, segment.size) : null;
        if (prefix == null || prefix.endOffset() > nextBase) {
            return null;
        }
        final LeaderEpochs before = epochs;
        try (FileHandle file = fileSystem.open(segment.path, OpenMode.READ)) {
            if (!prefix.findEpochs(file, segment.baseOffset, lastEpoch, this::addEpoch)) {
                epochs = before;
                return null;
            }
        }
        lastEpoch = epochs.latest();
        endOffset = prefix.endOffset();
        batchesEnd = endOffset;
        segment.doubtFrom = prefix.sizeBytes();
        return prefix;
    }

    private void addEpoch(BatchScanner batch) {
        epochs = epochs.with(batch.leaderEpoch(), batch.baseOffset());
    }

    private void accept(BatchScanner scanner, FoundSegment segment, IndexBuilder builder) {
        builder.add(scanner.lastOffset(), (int) scanner.position(), scanner.sizeInBytes(), scanner.maxTimestamp());
        addEpoch(scanner);
        secondLastEpoch = lastEpoch;
        lastEpoch = scanner.leaderEpoch();
        endOffset = scanner.lastOffset() + 1;
        batchesEnd = endOffset;
        if (endOffset <= evidence.recoveryPoint()) {
            segment.doubtFrom = (int) scanner.position() + scanner.sizeInBytes();
        }
        scannedBytes += scanner.sizeInBytes();
    }

    private @Nullable String orderProblem(BatchScanner scanner, long nextBase) {
        if (scanner.baseOffset() < endOffset) {
            return "field=baseOffset is below the end of the previous batch, stored=" + scanner.baseOffset();
        }
        if (scanner.lastOffset() >= nextBase) {
            return "field=baseOffset lets the batch reach into the next segment, stored=" + scanner.baseOffset()
                    + ", lastOffset=" + scanner.lastOffset() + ", nextSegment=" + nextBase;
        }
        return scanner.leaderEpoch() < lastEpoch
                ? "field=leaderEpoch is below that of the previous batch, stored=" + scanner.leaderEpoch() + ", before="
                        + lastEpoch
                : null;
    }

    /** Tells a raised base offset from a legal gap. */
    private @Nullable String gapProblem(FoundSegment segment, BatchScanner scanner, boolean isLast) throws IOException {
        final String problem =
                "field=baseOffset is above the end of the previous batch, stored=" + scanner.baseOffset();
        areGapsLegal = areGapsLegal
                || evidence.isImported()
                || SegmentGaps.mayBeInsideSegments(fileSystem, logDir.directory());
        if (!areGapsLegal) {
            return problem;
        }
        final long successor = scanner.nextBaseOffset();
        if (successor > 0) {
            return successor <= scanner.lastOffset() ? problem + ", or the next one is too low" : null;
        }
        return !isLast || evidence.allowsFinalGap(logDir, segment.baseOffset, endOffset, scanner.lastOffset())
                ? null
                : problem;
    }

    /** Whether a whole segment may have been lost before the next one. Offsets may have gaps otherwise. */
    private boolean isHole(long nextBase) {
        return evidence.lastStop() == LastStop.MACHINE_ENDED
                && !evidence.isImported()
                && nextBase != Long.MAX_VALUE
                && nextBase > endOffset
                && nextBase > evidence.flushedOffset();
    }

    private void requireTornTail(int number, FileHandle file, BatchScanner scanner, @Nullable String problem)
            throws IOException {
        final FoundSegment segment = found.get(number);
        final long position = scanner.position();
        final String what = problem != null ? problem : scanner.problem();
        final String kind;
        if (copy != null) {
            final long nextBase = number == found.size() - 1 ? Long.MAX_VALUE : found.get(number + 1).baseOffset;
            if (copy.wasActive(segment, file, position, endOffset, nextBase)) {
                return;
            }
            kind = FOLLOWED;
        } else if (endOffset < evidence.flushedOffset()) {
            // A log with a clean end has lost its last records, or has a wrong recovery point (ST-05).
            if (number == found.size() - 1 && scanner.isZeroFrom(position)) {
                return;
            }
            kind = "corruption below the recovery point";
        } else if (evidence.lastStop() == LastStop.CLEAN
                && sizeBefore(number) + position < evidence.closedSizeBytes()) {
            kind = "corruption in a log that was closed cleanly";
        } else if (isFollowed(number, file, scanner)) {
            kind = FOLLOWED;
        } else {
            if (problem != null && followsRaisedEpoch(scanner)) {
                raisedEpoch = corruption(FOLLOWED, segment, position, what);
            }
            return;
        }
        throw corruption(kind, segment, position, what);
    }

    private CorruptLogException corruption(String kind, FoundSegment segment, long position, String what) {
        return new UnadvisedCorruption(
                kind + ": file=" + segment.path + ", position=" + position + ", offset=" + endOffset
                        + ", recoveryPoint=" + evidence.flushedOffset() + ", problem=" + what,
                "; nothing was truncated",
                null);
    }

    /** Whether an intact batch continues the log, except for the epoch of its predecessor, which has no checksum. */
    private boolean followsRaisedEpoch(BatchScanner scanner) {
        return scanner.baseOffset() == endOffset
                && scanner.leaderEpoch() < lastEpoch
                && scanner.leaderEpoch() >= Math.max(0, secondLastEpoch);
    }

    private long sizeBefore(int number) {
        return found.subList(0, number).stream().mapToLong(each -> each.size).sum();
    }

    /** A process crash can tear only the last write, because the page cache keeps earlier ones. */
    private boolean isFollowed(int number, FileHandle file, BatchScanner scanner) throws IOException {
        final long position = scanner.position();
        if (evidence.lastStop() != LastStop.PROCESS_ENDED) {
            return evidence.isImported() && hasDataAfter(number);
        }
        // After a failed fsync, the kernel may have dropped any unflushed page. That does not shorten a file.
        if (hasDataAfter(number)) {
            final boolean isShortened =
                    scanner.defect() == BatchDefect.SHORT_HEADER || scanner.defect() == BatchDefect.BAD_LENGTH;
            return evidence.isImported() || (!scanner.isZeroFrom(position) && (isShortened || !evidence.hasFailed()));
        }
        if (evidence.hasFailed()) {
            return false;
        }
        final BatchSearch search = new BatchSearch(file, found.get(number).size);
        return !search.isUnfinishedAppend(position, endOffset) && search.hasBatchFrom(position, endOffset);
    }

    private boolean hasDataAfter(int number) throws IOException {
        for (final FoundSegment later : found.subList(number + 1, found.size())) {
            try (FileHandle file = fileSystem.open(later.path, OpenMode.READ)) {
                if (!new BatchScanner(file, 0, later.size, false).isZeroFrom(0)) {
                    return true;
                }
            }
        }
        return false;
    }
}
