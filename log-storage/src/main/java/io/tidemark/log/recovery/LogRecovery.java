package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.checkpoint.EpochHistory;
import io.tidemark.log.checkpoint.LeaderEpochs;
import io.tidemark.log.checkpoint.SegmentsHash;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.checkpoint.UnadvisedCorruption;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a log directory. After a clean shutdown only the headers after the last index entry are read. Otherwise a
 * {@link TailScan} finds the end; the log is truncated and flushed there, and later segments are removed from last to
 * first. The caller runs {@link #findSegments}, {@link #check} and {@link #open}, with its own checks in between. No
 * batch is removed before the last step. Single use, one thread.
 */
public final class LogRecovery {
    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final DeferredFileCleanup cleanup;
    private final DirectoryCleanup files;
    private final LogEvidence evidence;
    private final LastStop lastStop;
    private final long recoveryPoint;
    private final long startOffset;
    private final EpochHistory history;
    private final @Nullable LiveCopy copy;
    private final List<FoundSegment> found = new ArrayList<>();
    /** Null if the log is as it was closed. */
    private @Nullable TailScan scan;

    private int firstScanned;
    private int lastScanned;

    private @Nullable LogView begun;
    private long endOffset;

    public LogRecovery(SegmentDirectory logDir, DeferredFileCleanup cleanup, LogEvidence evidence) {
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.cleanup = cleanup;
        this.files = new DirectoryCleanup(logDir, cleanup);
        this.evidence = evidence;
        this.lastStop = evidence.lastStop();
        this.recoveryPoint = evidence.recoveryPoint();
        this.startOffset = evidence.logStart();
        this.history = new EpochHistory(logDir);
        final SegmentsHash copied = evidence.copied();
        this.copy = copied == null ? null : new LiveCopy(logDir, copied, startOffset, evidence.flushedOffset());
    }

    /**
     * Finds the end of the log.
     *
     * @throws CorruptLogException if the log has more than a torn tail, or lacks its first segment
     */
    public void check() throws IOException {
        if (found.isEmpty()) {
            return;
        }
        if (evidence.lacksStart(found.get(0).baseOffset)) {
            throw missing(startOffset, found.get(0).baseOffset);
        }
        if (lastStop == LastStop.CLEAN && findClosedEnd()) {
            return;
        }
        final TailScan tail = new TailScan(logDir, evidence, found, copy);
        scan = tail;
        firstScanned = firstToScan();
        lastScanned = tail.run(firstScanned);
        endOffset = tail.batchesEnd();
        if (copy != null) {
            copy.requireEveryKey(found.subList(0, lastScanned + 1), endOffset);
        }
    }

    /** Returns the end of the last batch that the open will keep, after {@link #check}. */
    public long endOffset() {
        return endOffset;
    }

    /** Counts the flushed offsets behind the end, which a crash cannot explain. */
    public long lostOffsets() {
        // An empty last segment shows that the log had reached its base offset.
        final long end = scan == null ? endOffset : Math.max(endOffset, found.get(lastScanned).baseOffset);
        return Math.max(0, evidence.flushedOffset() - Math.max(startOffset, end));
    }

    public void requireFlushedEnd() {
        if (lostOffsets() > 0) {
            throw missing(evidence.flushedOffset() - lostOffsets(), evidence.flushedOffset());
        }
    }

    /** Throws if the open would lose records that only a leader could replace. A live copy may lack its last ones. */
    public void requireFlushedRecords() {
        if (copy == null || found.isEmpty()) {
            requireFlushedEnd();
        }
        if (scan != null) {
            scan.requireNoRaisedEpoch();
            probeUnscanned(firstScanned);
        }
    }

    /** Saves what {@link #open} will cut off. */
    public void keepCutBytes() throws IOException {
        if (scan != null) {
            files.deleteLeftOvers();
            CutBytes.keep(logDir, found.subList(lastScanned, found.size()), endOffset, evidence);
        }
    }

    /** Cuts the log at the end that {@link #check} has found, and opens it. */
    public RecoveredLog open() throws IOException {
        boolean isOpen = false;
        try {
            final RecoveredLog log = scan != null ? recover(scan) : found.isEmpty() ? openEmpty() : openCleanly();
            files.deleteLeftOvers();
            isOpen = true;
            return log;
        } finally {
            if (!isOpen && begun != null) {
                // Release the segments that were mapped to verify the epochs.
                begun.retire();
            }
        }
    }

    private RecoveredLog openEmpty() throws IOException {
        final RecoveryReport report = reportOfEnd();
        files.deleteLeftOvers();
        final Segment segment = Segment.empty(logDir, startOffset);
        fileSystem.open(segment.path(), OpenMode.CREATE_NEW).close();
        final LogView view = new LogView(new Segment[] {segment}, 0, startOffset, startOffset);
        return new RecoveredLog(view, LeaderEpochs.EMPTY, true, startOffset, report);
    }

    /** Builds the report for a log that was not scanned. */
    private RecoveryReport reportOfEnd() {
        final long lost = lostOffsets();
        return lost == 0 ? RecoveryReport.NOTHING : new RecoveryReport(false, 0, 0, 0, lost);
    }

    private CorruptLogException missing(long fromOffset, long nextOffset) {
        return new UnadvisedCorruption("flushed records are missing: directory=" + logDir.directory() + ", fromOffset="
                + fromOffset + ", nextOffset=" + nextOffset);
    }

    /** Completes interrupted work, and returns the bytes of the segments. */
    public long findSegments() throws IOException {
        for (final Path log : files.segmentFiles(null)) {
            found.add(new FoundSegment(logDir, log));
        }
        for (int i = 0; i < found.size(); i++) {
            final FoundSegment segment = found.get(i);
            // This process may still have to trim the file. Its marker schedules that again below.
            cleanup.cancel(segment.path);
            final long size = fileSystem.sizeOf(segment.path);
            if (size > Integer.MAX_VALUE) {
                throw new UnadvisedCorruption(
                        "segment file is larger than any segment: file=" + segment.path + ", sizeBytes=" + size);
            }
            segment.size = (int) size;
            final TruncationMarker mark = TruncationMarker.read(fileSystem, segment.markPath());
            if (mark != null) {
                final long nextBase = i + 1 < found.size() ? found.get(i + 1).baseOffset : Long.MAX_VALUE;
                if (evidence.isStale(mark, size, nextBase)) {
                    throw new UnadvisedCorruption("truncation marker would remove flushed records: file="
                            + segment.markPath() + ", endOffset=" + mark.endOffset() + ", expectedBytes="
                            + mark.sizeBytes() + ", sizeBytes=" + size);
                }
                segment.size = (int) Math.min(size, mark.sizeBytes());
                segment.cut(cleanup, segment.size, mark.endOffset());
            }
        }
        return found.stream().mapToLong(segment -> segment.size).sum();
    }

    /** Trusts sizes and reads the last headers. Returns false if they do not fit. */
    private boolean findClosedEnd() throws IOException {
        final FoundSegment active = found.get(found.size() - 1);
        active.load();
        if (!findEnd(active, active.lastEntry())) {
            // A bad index entry does not imply that the batches are corrupt.
            if (!findEnd(active, OffsetIndex.NO_ENTRY)) {
                return false;
            }
            active.rebuild();
        }
        return true;
    }

    private RecoveredLog openCleanly() throws IOException {
        final RecoveryReport report = reportOfEnd();
        final LogView view = view(true);
        final LeaderEpochs stored = history.load();
        if (stored != null) {
            final LeaderEpochs epochs = stored.truncatedTo(view.endOffset()).startingAt(view.startOffset());
            if (history.matchesLog(view, epochs)) {
                return new RecoveredLog(view, epochs, epochs.count() == stored.count(), view.endOffset(), report);
            }
        }
        return new RecoveredLog(view, history.rebuild(view), false, view.endOffset(), report);
    }

    /** Scans from an index entry, and returns whether batches with plausible offsets reach the segment end. */
    private boolean findEnd(FoundSegment last, long entry) throws IOException {
        endOffset = last.baseOffset;
        try (FileHandle file = fileSystem.open(last.path, OpenMode.READ)) {
            final int from = entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
            final BatchScanner scanner = new BatchScanner(file, from, last.size, false);
            boolean first = entry != OffsetIndex.NO_ENTRY;
            boolean hasGap = false;
            while (scanner.next()) {
                if (first
                        ? scanner.lastOffset() - last.baseOffset != OffsetIndex.relativeOffset(entry)
                        : scanner.baseOffset() < endOffset) {
                    return false;
                }
                hasGap |= !first && scanner.baseOffset() > endOffset;
                first = false;
                endOffset = scanner.lastOffset() + 1;
            }
            // The recovery point is the end of a closed log. Only the last batch's checksum covers its offset count.
            final boolean isConfirmed = endOffset == evidence.flushedOffset()
                    || (!hasGap && (evidence.flushedOffset() == 0 || last.size == 0));
            return scanner.position() == last.size && isConfirmed;
        }
    }

    private LogView view(boolean closedAreSealed) {
        final Segment[] segments = new Segment[found.size()];
        for (int i = 0; i < segments.length; i++) {
            final FoundSegment each = found.get(i);
            final boolean sealed = i < segments.length - 1 && (closedAreSealed || !each.isScanned());
            segments[i] = new Segment(logDir, each.baseOffset, each.size, each.index, each.times, sealed);
            if (lastStop == LastStop.PROCESS_ENDED && !sealed) {
                segments[i].doubt(each.doubtFrom, each.size);
            }
        }
        final long start = Math.max(segments[0].baseOffset(), Math.min(startOffset, endOffset));
        final LogView view = new LogView(segments, 0, start, endOffset);
        begun = view;
        return view;
    }

    private int firstToScan() {
        if (copy != null) {
            return copy.firstToScan(found);
        }
        int first = 0;
        // A segment's trim becomes durable only with the first flush of its successor, so it is also scanned when the
        // recovery point equals the successor's base offset.
        while (first < found.size() - 1 && found.get(first + 1).baseOffset < recoveryPoint) {
            first++;
        }
        return first;
    }

    private RecoveredLog recover(TailScan scan) throws IOException {
        final long scanStart = found.get(firstScanned).baseOffset;
        final long lost = lostOffsets();
        files.deleteLeftOvers();
        final int count = found.size();
        long cutBytes = 0;
        for (int i = firstScanned; i <= lastScanned; i++) {
            final FoundSegment segment = found.get(i);
            if (segment.validSize < segment.size) {
                cutBytes += segment.size - (long) segment.validSize;
                segment.size = segment.validSize;
                segment.cut(cleanup, segment.size, i < lastScanned ? found.get(i + 1).baseOffset : endOffset);
            }
        }
        drop(lastScanned + 1);
        dropEmptyEnd();
        final int dropped = count - found.size();
        // The original deleted these during the copy, so some of them may be missing.
        for (int deleted = copy == null ? 0 : copy.firstOfLog(found); deleted > 0; deleted--) {
            found.remove(0).delete();
        }
        endOffset = Math.max(endOffset, found.get(found.size() - 1).baseOffset);
        fileSystem.syncDirectory(logDir.directory());
        final LogView view = view(false);
        final LeaderEpochs epochs = epochsAfterScan(view, scan.epochs(), scanStart);
        final RecoveryReport report = new RecoveryReport(true, scan.scannedBytes(), cutBytes, dropped, lost);
        // Tools do not fsync their copies.
        final long flushed = copy != null ? scanStart : Math.min(recoveryPoint, view.endOffset());
        return new RecoveredLog(view, epochs, false, flushed, report);
    }

    /** Reads the batches that verify the epochs below the scan, so that corruption there is found before any cut. */
    private void probeUnscanned(int count) {
        final long end = found.get(count).baseOffset;
        final long start = Math.max(found.get(0).baseOffset, startOffset);
        if (start >= end) {
            return;
        }
        final Segment[] segments = new Segment[count];
        for (int i = 0; i < count; i++) {
            segments[i] = new Segment(logDir, found.get(i).baseOffset, found.get(i).size, null, null, true);
        }
        final LogView view = new LogView(segments, 0, start, end);
        try {
            final LeaderEpochs stored = history.load();
            history.matchesLog(
                    view,
                    stored == null
                            ? LeaderEpochs.EMPTY
                            : stored.truncatedTo(end).startingAt(start));
        } finally {
            view.retire();
        }
    }

    /** Merges the stored epochs of the unscanned part with those found by the scan. */
    private LeaderEpochs epochsAfterScan(LogView view, LeaderEpochs scannedEpochs, long scanStart) throws IOException {
        final LeaderEpochs stored = history.load();
        LeaderEpochs epochs = stored == null ? LeaderEpochs.EMPTY : stored.truncatedTo(scanStart);
        for (int i = 0; i < scannedEpochs.count(); i++) {
            epochs = epochs.with(scannedEpochs.epoch(i), scannedEpochs.startOffset(i));
        }
        epochs = epochs.startingAt(view.startOffset());
        return history.matchesLog(view, epochs) ? epochs : history.rebuild(view);
    }

    private void drop(int from) throws IOException {
        while (found.size() > from) {
            final FoundSegment last = found.remove(found.size() - 1);
            last.delete();
            fileSystem.syncDirectory(logDir.directory());
        }
    }

    /** Drops a final segment that was created for a batch that was never written. */
    private void dropEmptyEnd() throws IOException {
        while (found.size() > 1) {
            final FoundSegment last = found.get(found.size() - 1);
            // Dropping a segment that flushed records had reached would let their offsets be reused.
            final boolean wasReached = last.baseOffset <= evidence.reservedEnd();
            if (last.size > 0 || last.baseOffset <= endOffset || wasReached) {
                return;
            }
            drop(found.size() - 1);
        }
    }
}
