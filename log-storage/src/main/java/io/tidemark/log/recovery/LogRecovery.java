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
 * Finds where the log in a directory ends, removes what a crash has left behind that end, and opens the segments. It
 * cuts only a <i>torn tail</i>: invalid bytes that the last stop can explain. For other corruption it throws. Single
 * use, one thread.
 *
 * <p>The {@link LogEvidence} says how the log stopped, and has two offsets. The <i>recovery point</i> is a checkpoint
 * of what was flushed, and decides where a scan starts. The <i>flushed offset</i> is the highest offset that any file
 * proves to have been flushed, so it may be higher. No crash explains a loss below it. A <i>live copy</i> is a
 * directory that a tool such as rsync copied while its log was running, and may lack flushed records at both ends.
 *
 * <p>The caller runs these steps in order. The first three remove no batch that belongs to the log, so a log that they
 * reject can still be restored or salvaged.
 *
 * <ol>
 * <li>{@link #findSegments} completes an interrupted salvage, compaction or truncation, and lists the segments.
 * <li>{@link #check} finds the end. After a clean close it reads only the last batch headers. Otherwise a
 *     {@link TailScan} validates the batches from the segment with the recovery point on.
 * <li>{@link #requireFlushedRecords} and {@link #keepCutBytes} protect a log that has no other copy. A replica skips
 *     them, because it can fetch from its leader what it has lost.
 * <li>{@link #open} deletes the segments behind the end, trims the one in which the log ends, fsyncs the directory, and
 *     restores the leader epochs.
 * </ol>
 *
 * <p><b>Example.</b> A log has the segments 0, 100 and 200, and is flushed up to its recovery point of 120 when the
 * power fails. The disk has written segment 200, but not the page with the batch at offset 150. Step 2 trusts segment
 * 0, scans segment 100, and stops at 150. That is a torn tail, because a power failure can lose any unflushed page.
 * Step 3 saves the bytes from there on. Step 4 deletes segment 200 although its batches are intact, because the log
 * would otherwise have a hole. It then trims segment 100. The log opens with the end 150 and the flushed offset 120.
 *
 * <p>If the invalid batch were at 110, step 2 would throw, because that batch was flushed. It would also throw for a
 * corrupt batch at 150 if only the process had been killed: the page cache survives a kill, so only the last write can
 * be incomplete, and segment 200 shows that this was not the last one.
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
    /** Null until {@link #check}, and afterwards if the log is as it was closed or has no segment. */
    private @Nullable TailScan scan;

    /** The index in {@code found} of the segment at which the scan began. */
    private int firstScanned;
    /** The index in {@code found} of the segment in which the scan ended. {@link #open} deletes the later ones. */
    private int lastScanned;

    /** The view that {@link #open} has created, so that it can release its mappings after a failure. */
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
        // A log with a bounds file records a new start there before it deletes a segment. So if that start is 0 and the
        // first segment is 100, a file was lost. Without this check, the log would silently start at 100.
        if (evidence.lacksStart(found.get(0).baseOffset)) {
            throw missing(startOffset, found.get(0).baseOffset);
        }
        // The headers are enough only after a clean close. After a crash, a batch can have a valid header and torn
        // records, which only the checksums of the scan reveal.
        if (lastStop == LastStop.CLEAN && findClosedEnd()) {
            return;
        }
        final TailScan tail = new TailScan(logDir, evidence, found, copy);
        scan = tail;
        firstScanned = firstToScan();
        lastScanned = tail.run(firstScanned);
        endOffset = tail.batchesEnd();
        if (copy != null) {
            // Compaction may have removed a key's value at 40 because of a newer one at 120, during a copy that ends at
            // 100. All batches of that copy are valid, but it has neither value.
            copy.requireEveryKey(found.subList(0, lastScanned + 1), endOffset);
        }
    }

    /** Returns the end of the last batch that the open will keep, after {@link #check}. */
    public long endOffset() {
        return endOffset;
    }

    /**
     * Counts the flushed offsets that are missing at the end, which a crash cannot explain. If the flushed offset is
     * 120 and the log ends at 100, that is 20. Offsets below the log start were deleted on purpose, and do not count.
     * Call it between {@link #check} and {@link #open}.
     */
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
            // No checksum covers a batch's leader epoch. If corruption turns the epochs 5, 5, 5 into 5, 7, 5, the scan
            // ends before the third batch, although that one is intact. The only copy of a log must not lose it.
            scan.requireNoRaisedEpoch();
            probeUnscanned(firstScanned);
        }
    }

    /**
     * Copies what {@link #open} will cut off to a separate file. After a power failure, a torn tail cannot always be
     * told from corruption in the records that were flushed last, so an operator may still need these bytes.
     */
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
                // Verifying the epochs maps segments. The caller gets no view to release, so each failed attempt to
                // open the log would leak those mappings.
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

    /**
     * Lists the segments, completes an interrupted salvage, compaction or truncation, and returns the bytes of the
     * segments. The caller compares them with the size at the last clean close, to notice a lost file.
     */
    public long findSegments() throws IOException {
        for (final Path log : files.segmentFiles(null)) {
            found.add(new FoundSegment(logDir, log));
        }
        for (int i = 0; i < found.size(); i++) {
            final FoundSegment segment = found.get(i);
            // If this process had the log open before, maintenance may still have to trim the file and delete its
            // truncation marker. If it did so between the two reads below, recovery would see the old size and no
            // marker, and would keep truncated batches. The marker schedules the trim again below.
            cleanup.cancel(segment.path);
            final long size = fileSystem.sizeOf(segment.path);
            if (size > Integer.MAX_VALUE) {
                throw new UnadvisedCorruption(
                        "segment file is larger than any segment: file=" + segment.path + ", sizeBytes=" + size);
            }
            segment.size = (int) size;
            // A truncation from 180 to 150 leaves the removed batches in the file until no reader uses them. Their
            // checksums are valid, so only the marker shows that they are no longer part of the log.
            final TruncationMarker mark = TruncationMarker.read(fileSystem, segment.markPath());
            if (mark != null) {
                final long nextBase = i + 1 < found.size() ? found.get(i + 1).baseOffset : Long.MAX_VALUE;
                // A marker can also be left from an older copy of the directory. If it says 150, and this segment has
                // since been flushed up to 180, applying it would destroy 30 records.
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

    /**
     * Finds the end of a cleanly closed log from the headers after the last index entry, and trusts the sizes of the
     * files. Returns false if the headers do not confirm the end, in which case the caller scans the log.
     */
    private boolean findClosedEnd() throws IOException {
        final FoundSegment active = found.get(found.size() - 1);
        active.load();
        if (!findEnd(active, active.lastEntry())) {
            // Index files are not fsynced, so the entry may be wrong although the batches are intact. If the headers
            // fit from the start of the segment, only the index is rebuilt.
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
        // Even after a clean close the epoch file may be missing or out of date, as when the disk was full. It is used
        // only if the batches at each epoch boundary agree, because replicas find where they diverge by these epochs.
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
            // No checksum is verified here, and no batch follows the last one to contradict its offsets. One wrong bit
            // could move the end from 200 to 264. A close flushes everything, so the end must equal the flushed offset.
            // If that is unknown or the segment is empty, offsets without a gap have to suffice.
            final boolean isConfirmed = endOffset == evidence.flushedOffset()
                    || (!hasGap && (evidence.flushedOffset() == 0 || last.size == 0));
            return scanner.position() == last.size && isConfirmed;
        }
    }

    private LogView view(boolean closedAreSealed) {
        final Segment[] segments = new Segment[found.size()];
        for (int i = 0; i < segments.length; i++) {
            final FoundSegment each = found.get(i);
            // A flush skips sealed segments. A scanned segment may be only in the page cache, so it stays unsealed
            // until a flush has fsynced it and its indexes are written.
            final boolean sealed = i < segments.length - 1 && (closedAreSealed || !each.isScanned());
            segments[i] = new Segment(logDir, each.baseOffset, each.size, each.index, each.times, sealed);
            // If an fsync failed in the earlier process, the page cache may show bytes that the disk lacks, and that no
            // later fsync would write. The segment therefore writes them again before its first fsync. After a machine
            // failure, all that the scan has read came from the disk. But a new mount or a clean stop beside a failed
            // log only looks like one.
            if ((lastStop == LastStop.PROCESS_ENDED || evidence.hasFailed()) && !sealed && !closedAreSealed) {
                segments[i].doubt(each.doubtFrom, each.size);
            }
        }
        // The recorded start can be below the first segment, because on a full disk segments are deleted before the
        // checkpoint. It can also be above the end. The caller then empties the log and continues at that start.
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
        // The comparison is strict on purpose. A roll at offset 200 trims the preallocated zeros off segment 100, but
        // that trim becomes durable only with a later flush. So with a recovery point of 200, a power failure can bring
        // the zeros back. Unless segment 100 is scanned, they count as its content, and a read of them fails.
        while (first < found.size() - 1 && found.get(first + 1).baseOffset < recoveryPoint) {
            first++;
        }
        return first;
    }

    /** Removes all that lies behind the end that the scan has found, and opens the rest. */
    private RecoveredLog recover(TailScan scan) throws IOException {
        final long scanStart = found.get(firstScanned).baseOffset;
        // This must be counted before the list of segments and the end change below.
        final long lost = lostOffsets();
        files.deleteLeftOvers();
        final int count = found.size();
        // The torn tail is the reason to delete the later segments, so it goes last. If segment 100 were trimmed to 150
        // first, the recovery after another kill would find only valid batches, and keep segment 200 behind a gap.
        drop(lastScanned + 1);
        long cutBytes = 0;
        for (int i = firstScanned; i <= lastScanned; i++) {
            final FoundSegment segment = found.get(i);
            if (segment.validSize < segment.size) {
                cutBytes += segment.size - (long) segment.validSize;
                segment.size = segment.validSize;
                segment.cut(cleanup, segment.size, i < lastScanned ? found.get(i + 1).baseOffset : endOffset);
            }
        }
        dropEmptyEnd();
        final int dropped = count - found.size();
        // These segments of a live copy are wholly below the log start. The original deleted them during the copy, so
        // the copy may have only some of them, with gaps in between.
        for (int deleted = copy == null ? 0 : copy.firstOfLog(found); deleted > 0; deleted--) {
            found.remove(0).delete();
        }
        // If an empty last segment was kept, the log continues at its base offset.
        endOffset = Math.max(endOffset, found.get(found.size() - 1).baseOffset);
        // This also makes the names of the segments durable that a killed process has created. The caller relies on
        // that, and does not fsync the directory again for a replica that has lost nothing.
        fileSystem.syncDirectory(logDir.directory());
        final LogView view = view(false);
        final LeaderEpochs epochs = epochsAfterScan(view, scan.epochs(), scanStart);
        final RecoveryReport report = new RecoveryReport(true, scan.scannedBytes(), cutBytes, dropped, lost);
        // A valid batch is not always a durable one, because the scan may have read it from the page cache. If the end
        // counted as flushed, no flush would fsync the batches above the recovery point. The recovery point of a live
        // copy describes the original, and tools do not fsync their copies, so all that was scanned is unflushed.
        final long flushed = copy != null ? scanStart : Math.min(recoveryPoint, view.endOffset());
        return new RecoveredLog(view, epochs, false, flushed, report);
    }

    /**
     * Reads the batches that verify the epochs below the scan. {@link #open} reads them too, but only after it has cut
     * the log. Reading them here makes a corrupt header among them throw before any batch is removed. Epochs that
     * merely differ are no error, because the open rebuilds them.
     */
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

    /**
     * Merges the stored epochs of the unscanned part with those found by the scan. From {@code scanStart} on, the file
     * does not count: it may lack the latest epochs, or have some whose batches the crash has lost.
     */
    private LeaderEpochs epochsAfterScan(LogView view, LeaderEpochs scannedEpochs, long scanStart) throws IOException {
        final LeaderEpochs stored = history.load();
        LeaderEpochs epochs = stored == null ? LeaderEpochs.EMPTY : stored.truncatedTo(scanStart);
        for (int i = 0; i < scannedEpochs.count(); i++) {
            epochs = epochs.with(scannedEpochs.epoch(i), scannedEpochs.startOffset(i));
        }
        epochs = epochs.startingAt(view.startOffset());
        return history.matchesLog(view, epochs) ? epochs : history.rebuild(view);
    }

    /**
     * Deletes the segments from an index on, from last to first and each durably before the next. If segment 200 were
     * gone and segment 300 survived another crash, the next recovery could take the hole for a legal gap in the
     * offsets.
     */
    private void drop(int from) throws IOException {
        while (found.size() > from) {
            final FoundSegment last = found.remove(found.size() - 1);
            last.delete();
            fileSystem.syncDirectory(logDir.directory());
        }
    }

    /**
     * Deletes empty segments at the end that start above the last batch. A roll creates its file before the batches are
     * written, so a crash can leave an empty segment 200 behind batches that end at 180. If it stayed, the log would
     * continue at 200, with a gap that looks like a lost file.
     */
    private void dropEmptyEnd() throws IOException {
        while (found.size() > 1) {
            final FoundSegment last = found.get(found.size() - 1);
            // If a standalone log had flushed up to 200, readers may have seen the offsets below. The segment then
            // stays, so that they are not given to other records. A replica has no such limit.
            final boolean wasReached = last.baseOffset <= evidence.reservedEnd();
            if (last.size > 0 || last.baseOffset <= endOffset || wasReached) {
                return;
            }
            drop(found.size() - 1);
        }
    }
}
