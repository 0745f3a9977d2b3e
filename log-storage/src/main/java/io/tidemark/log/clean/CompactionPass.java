package io.tidemark.log.clean;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.MissingSegmentException;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SegmentVersions.Version;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One compaction of a log, in bounded steps: it scans the segments, then rewrites them group by group, oldest first,
 * then writes the checkpoint. Each group is swapped in separately, and the log is valid after each. Segments that
 * retention deletes meanwhile are skipped; a truncation or close cancels the pass. So does a corrupt segment,
 * which later passes {@linkplain SkippedSegments skip} unless the log is a replica. A group whose copy does not fit on
 * the disk is {@linkplain RoomShortage left out}. Maintenance thread only.
 */
public final class CompactionPass {
    private static final int STEP_BYTES = 1 << 20;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogSettings settings;
    private final CleanerProgress progress;
    private final LogRetention retention;
    private final SkippedSegments skipped;
    private final SegmentSwap swap;
    private final RoomShortage shortage;
    private final long startOffset;
    private final long truncations;
    private final RecordFilter filter;
    private final LongConsumer onOpenTransaction;
    private final BatchReader reader = new BatchReader();
    private final BatchRewriter rewriter;
    /** The segments being read: one during the scan, later those that become one file. */
    private final List<Segment> group = new ArrayList<>();

    private int current;
    private long groupEnd;
    private boolean isScanning = true;
    /** Null while nothing in the group has to change. */
    private @Nullable CleanedSegment output;

    /** The estimated size of the copy, while a group that may not fit is read without writing; otherwise -1. */
    private long measuredBytes = -1;

    private boolean isChanged;

    /** What all passes of a log use. */
    record Services(LogRetention retention, SkippedSegments skipped, SegmentSwap swap, RoomShortage shortage) {}

    /** Requires the flush lock. */
    CompactionPass(LogOwners owners, Services services, RecordFilter filter, LongConsumer onOpenTransaction) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        settings = owners.settings();
        progress = owners.progress();
        this.onOpenTransaction = onOpenTransaction;

        retention = services.retention();
        skipped = services.skipped();
        swap = services.swap();
        shortage = services.shortage();
        this.filter = filter;
        startOffset = segments.view().startOffset();
        truncations = segments.truncations();
        rewriter = new BatchRewriter(reader, context.batchBytesMax());
    }

    /** Does a bounded amount of work, and returns false when the pass has ended. Call {@link #release} afterwards. */
    public boolean step() throws IOException {
        if (isCancelled() || (group.isEmpty() && !nextGroup())) {
            return false;
        }
        final Segment segment = group.get(current);
        try {
            read(segment);
        } catch (final NoSpaceException e) {
            leaveOut(e);
            return true;
        } catch (final IOException | RuntimeException e) {
            synchronized (status.flushLock()) {
                if (isGroupValid()) {
                    final CorruptLogException corruption = corruptionOf(segment, e);
                    if (corruption == null) {
                        throw e;
                    }
                    skipped.add(segment, corruption);
                    return false;
                }
            }
            skipDeleted();
            return true;
        }
        if (current == group.size()) {
            try {
                finishGroup();
            } catch (final NoSpaceException e) {
                leaveOut(e);
            }
        } else if (output != null) {
            output.rest();
        }
        return true;
    }

    /** An estimate can be too low, and another program can take the room. If neither is the cause, the pass fails. */
    private void leaveOut(NoSpaceException cause) throws NoSpaceException {
        release(true);
        if (cause.isLimit() || groupBytes() <= context.reserve().roomForCopy() || !isGroupValid()) {
            throw cause;
        }
        leaveOut(groupBytes());
    }

    private void leaveOut(long copyBytes) {
        shortage.onLeftOut(copyBytes);
        filter.keepMarkers();
        group.clear();
    }

    private long groupBytes() {
        return bytesOf(group);
    }

    private static long bytesOf(List<Segment> segments) {
        return segments.stream().mapToLong(Segment::size).sum();
    }

    /** Returns the heap that the pass may take, as far as it has scanned. */
    public long reservedBytes() {
        return filter.reservedBytes();
    }

    private @Nullable CorruptLogException corruptionOf(Segment segment, Exception cause) {
        if (cause instanceof InvalidBatchException invalid && !(cause instanceof MissingCodecException)) {
            final StorageException unsupported = segment.unsupportedAt(reader.position());
            if (unsupported != null) {
                throw unsupported;
            }
            return Segment.corrupt("file=" + segment.path() + ", position=" + reader.position(), invalid);
        }
        return cause instanceof MissingSegmentException missing ? missing : null;
    }

    private boolean isCancelled() {
        return !status.isUsable()
                || segments.truncations() != truncations
                || !settings.config().cleanupPolicy().compacts()
                || progress.tombstoneLimit() < filter.tombstonesBelow();
    }

    private boolean isGroupValid() {
        return !isCancelled() && segments.view().contains(group.get(0));
    }

    private void skipDeleted() {
        release(true);
        groupEnd = group.get(0).baseOffset();
        group.clear();
    }

    /** Selects the next group, or ends the pass and returns false. */
    private boolean nextGroup() throws IOException {
        synchronized (status.flushLock()) {
            if (isCancelled()) {
                return false;
            }
            final LogView view = segments.view();
            passSkipped(view);
            if (isScanning && groupEnd >= filter.endOffset()) {
                isScanning = false;
                groupEnd = 0;
                passSkipped(view);
            }
            final int first = view.floor(groupEnd);
            final long base = view.segment(first).baseOffset();
            if (base >= filter.endOffset()) {
                end();
                return false;
            }
            groupEnd = isScanning ? view.segment(first + 1).baseOffset() : mergeEnd(base);
            for (int i = first; view.segment(i).baseOffset() < groupEnd; i++) {
                group.add(view.segment(i));
            }
        }
        measuredBytes = !isScanning && groupBytes() > context.reserve().roomForCopy() ? 0 : -1;
        isChanged = false;
        filter.beginGroup();
        begin(0);
        return true;
    }

    private void end() throws IOException {
        swap.finishRemovals();
        if (!shortage.exists()) {
            progress.store(skipped.after(
                    filter.endOffset(),
                    filter.firstTombstone(),
                    context.storeClock().nowMs()));
            if (filter.openTransaction() != Long.MAX_VALUE) {
                onOpenTransaction.accept(filter.openTransaction());
            }
        } else if (filter.isMapFull()) {
            shortage.continueAt(filter.endOffset());
        } else {
            shortage.requireProgress(context.reserve().roomForCopy());
        }
    }

    private void passSkipped(LogView view) {
        for (int i = view.floor(groupEnd); skipped.contains(view.segment(i)) && view.segment(i) != view.active(); i++) {
            groupEnd = view.segment(i + 1).baseOffset();
        }
    }

    private long mergeEnd(long baseOffset) {
        final LogConfig config = settings.config();
        final long retentionMs =
                config.cleanupPolicy().deletes() ? settings.retentionRules().ageMaxMs() : Long.MAX_VALUE;
        final LogFacts facts = retention.facts(context.storeClock().nowMs());
        final long endOffset = Math.min(filter.endOffset(), skipped.firstFrom(baseOffset));
        final int bytes = (int) Math.min(segmentBytes(), context.reserve().roomForCopy());
        return CompactionPolicy.mergeEnd(facts, baseOffset, endOffset, bytes, retentionMs);
    }

    private int segmentBytes() {
        return settings.segmentBytes(context.reserve(), segments.view().sizeBytes());
    }

    /** Whether a segment enlarges the disk reserve, and is large enough to have several batches. */
    static boolean isOversized(Segment segment, LogContext context, int segmentBytes) {
        return segment.size() > context.reserve().oversizeBytes()
                && segment.size() / 2 > Math.max(segmentBytes, context.batchBytesMax());
    }

    /** Such a segment is split even if nothing in it has changed. */
    private boolean mustSplit() {
        return isOversized(group.get(0), context, segmentBytes())
                && context.reserve().roomForAppends() < groupBytes();
    }

    private void begin(int number) {
        current = number;
        if (number < group.size()) {
            reader.begin(group.get(number), endOfCurrent(), startOffset);
        }
    }

    private long endOfCurrent() {
        return current + 1 < group.size() ? group.get(current + 1).baseOffset() : groupEnd;
    }

    private void read(Segment segment) throws IOException {
        if (output == null && measuredBytes < 0 && !isScanning && (group.size() > 1 || mustSplit())) {
            beginOutput();
        }
        final boolean isLast = group.stream().skip(current + 1L).allMatch(later -> later.size() == 0);
        final long workLimit = reader.workBytes() + STEP_BYTES;
        try (FileHandle file = context.files().fileSystem().open(segment.path(), OpenMode.READ)) {
            while (reader.hasNext()) {
                if (reader.workBytes() >= workLimit) {
                    return;
                }
                reader.next(file);
                if (!reader.hasNext()) {
                    requireNoneMissing(segment);
                }
                if (!isScanning) {
                    rewrite(filter.filter(reader, isLast && !reader.hasNext(), rewriter));
                } else if (!filter.scan(reader)) {
                    break;
                }
            }
        }
        if (segment.size() == 0) {
            requireNoneMissing(segment);
        }
        begin(current + 1);
    }

    /** Merging would hide a missing segment or a lowered offset, because gaps within a segment are legal. */
    private void requireNoneMissing(Segment segment) throws IOException {
        final Path directory = context.files().directory();
        final long nextBase = endOfCurrent();
        if (Math.max(reader.nextOffset(), segments.view().startOffset()) < nextBase
                && !SegmentGaps.isLegal(context.files().fileSystem(), directory, segment.baseOffset(), nextBase)) {
            throw SegmentGaps.missing(directory, reader.nextOffset(), nextBase);
        }
    }

    private void rewrite(RecordFilter.Verdict verdict) throws IOException {
        if (output != null) {
            rewriter.write(verdict, output);
        } else if (measuredBytes >= 0) {
            measuredBytes += filter.remainingBytes(verdict, reader);
            isChanged |= verdict != RecordFilter.Verdict.COPY;
        } else if (verdict != RecordFilter.Verdict.COPY) {
            beginOutput();
        }
    }

    /** Creates the copy and reads the group from its start. */
    private void beginOutput() throws IOException {
        final long base = group.get(0).baseOffset();
        final Path marker = context.files().path(base, LogFile.TRUNCATED);
        if (context.files().fileSystem().exists(marker)) {
            // Recovery would apply the marker to the copy.
            throw new IOException("an earlier truncation is incomplete: file=" + marker + "; open the log again");
        }
        long modifiedMs = 0;
        for (final Segment source : group) {
            modifiedMs = Math.max(modifiedMs, context.files().fileSystem().lastModifiedMs(source.path()));
        }
        final int segmentBytes = segmentBytes();
        final int fileBytesMax = group.size() == 1 && isOversized(group.get(0), context, segmentBytes)
                ? segmentBytes
                : Integer.MAX_VALUE;
        output = new CleanedSegment(context.files(), context.reserve(), base, segmentBytes, fileBytesMax, modifiedMs);
        filter.rewindGroup();
        begin(0);
    }

    private void finishGroup() throws IOException {
        if (measuredBytes >= 0 && isChanged) {
            if (measuredBytes > context.reserve().roomForCopy()) {
                leaveOut(measuredBytes);
            } else {
                // The next step begins the copy, where a deleted segment is noticed.
                measuredBytes = -1;
                filter.rewindGroup();
                begin(0);
            }
            return;
        }
        final CleanedSegment copy = output;
        if (copy != null && !install(copy)) {
            skipDeleted();
        }
        output = null;
        if (copy != null) {
            context.reserve().endCopy();
        }
        group.clear();
    }

    /** Returns false if the group is no longer part of the log. */
    private boolean install(CleanedSegment copy) throws IOException {
        synchronized (status.flushLock()) {
            if (!isGroupValid()) {
                return false;
            }
        }
        final List<Segment> cleaned = copy.finish();
        boolean isSwapped = false;
        try {
            synchronized (status.flushLock()) {
                if (isGroupValid()) {
                    // First, so that a reader that finds a tombstone gone also finds this.
                    progress.storeRemovedBelow(filter.removedBelow());
                    storeVersions(cleaned);
                    try {
                        swap.run(group, groupEnd, cleaned);
                    } finally {
                        isSwapped = segments.view().contains(cleaned.get(0));
                    }
                }
            }
        } finally {
            if (isSwapped) {
                retention.ages().merged(group, cleaned);
                if (bytesOf(cleaned) < groupBytes()) {
                    shortage.onFreed();
                }
                context.callbacks().sizeLimit().invalidate();
                // Outside the lock: unmapping a deleted file frees its blocks, which would delay flushes.
                for (final Segment source : group) {
                    source.retire();
                }
            }
        }
        return isSwapped;
    }

    /** Lets a file-by-file copy of the log check the segments that it has from before and after the swap. */
    private void storeVersions(List<Segment> cleaned) throws IOException {
        if (context.isStandalone()) {
            final CleanerCheckpoint stored = progress.checkpoint();
            final Version pass = new Version(startOffset, filter.endOffset(), stored.safeBelow());
            progress.store(stored.withSegments(stored.segments().replacing(segments.view(), group, cleaned, pass)));
        }
    }

    /** Closes an unfinished copy, and optionally deletes it. */
    public void release(boolean deletes) {
        reader.release();
        final CleanedSegment copy = output;
        output = null;
        if (copy != null) {
            try {
                copy.close();
                if (deletes) {
                    copy.delete();
                }
            } catch (final IOException e) {
                // The next open of the log deletes temporary files.
            } finally {
                context.reserve().endCopy();
            }
        }
    }
}
