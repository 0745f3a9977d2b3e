package io.tidemark.log.clean;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentScrubber;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Exposes a log's closed segments to the scrubber and the cleaner. The scrubber also gets the active segment of a
 * replica, which another replica can repair. Maintenance thread only.
 */
public final class ClosedSegments {
    private final Predicate<CorruptLogException> mustFail;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogSettings settings;
    /** From here to the end of the earlier runs, the open may have trusted batches that nothing has read since. */
    private long unreadOffset;

    private volatile @Nullable Runnable report;
    private volatile long lastCorruptOffset = BatchDescriptor.NO_OFFSET;

    /** {@code scannedBytes} tells how much of the log its recovery has read. */
    public ClosedSegments(LogOwners owners, long scannedBytes, Predicate<CorruptLogException> mustFail) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        settings = owners.settings();
        this.mustFail = mustFail;
        final LogView view = segments.view();
        unreadOffset = scannedBytes >= view.sizeBytes()
                ? view.endOffset()
                : view.segment(view.firstUnsealed()).baseOffset();
    }

    /** Returns the bytes to scrub, or 0 if the log is closed or has failed. */
    public long sizeBytes() {
        final LogView view = segments.view();
        return status.isUsable()
                ? view.sizeBytes() - (context.isReplica() ? 0 : view.active().size())
                : 0;
    }

    /** Returns the base offset of the segment at a byte position within the log. */
    public long baseOffsetAt(long position) {
        final LogView view = segments.view();
        long left = position;
        int number = 0;
        while (number < view.segmentCount() - 1 && left >= view.segment(number).size()) {
            left -= view.segment(number).size();
            number++;
        }
        return view.segment(number).baseOffset();
    }

    /** Starts scrubbing the first segment that begins in a range, or returns null if there is none to scrub. */
    public @Nullable SegmentScrubber scrub(long fromOffset, long toOffset) {
        final LogView view = segments.view();
        final int floor = view.floor(fromOffset);
        return scrub(view, view.segment(floor).baseOffset() < fromOffset ? floor + 1 : floor, toOffset);
    }

    /** Starts scrubbing the next segment that a replica's open has not read in full, or returns null. */
    public @Nullable SegmentScrubber scrubUnread() {
        final LogView view = segments.view();
        final long end = segments.recoveredEnd();
        return unreadOffset < end && context.isReplica() ? scrub(view, view.floor(unreadOffset), end) : null;
    }

    /** Moves on from a segment of {@link #scrubUnread}, unless a truncation or compaction has replaced it. */
    public void markRead(SegmentScrubber scrubber) {
        if (holds(scrubber.segment())) {
            unreadOffset = scrubber.endOffset();
        }
    }

    private @Nullable SegmentScrubber scrub(LogView view, int number, long toOffset) {
        if (!status.isUsable() || number == view.segmentCount()) {
            return null;
        }
        final Segment segment = view.segment(number);
        final boolean isSealed = segment != view.active() && segment.isSealed();
        if (segment.baseOffset() >= toOffset || !(isSealed || context.isReplica())) {
            return null;
        }
        final long endOffset = view.endOf(number, view.endOffset());
        return new SegmentScrubber(context.files().fileSystem(), segment, endOffset, isSealed, this::isEpochOf);
    }

    /** Epochs before the log start are forgotten, and a log from Kafka may not know its earliest ones. */
    private boolean isEpochOf(int epoch, long baseOffset, long lastOffset) {
        final EpochEnd own = segments.endOffsetForEpoch(epoch);
        final EpochEnd before = segments.endOffsetForEpoch(epoch - 1);
        return lastOffset < segments.view().startOffset()
                || ((own.epoch() == BatchDescriptor.NO_EPOCH || own.endOffset() > baseOffset)
                        && (before.epoch() == BatchDescriptor.NO_EPOCH || before.endOffset() <= lastOffset));
    }

    /** Reports what a scrubber has found, or moves it on if that is deleted. Returns whether it was reported. */
    public boolean failUnlessDeleted(SegmentScrubber scrubber, CorruptLogException corruption) {
        final long lastOffset = Math.max(scrubber.lastCorruptOffset(), segments.startOffset());
        if (skipDeleted(scrubber)) {
            return false;
        }
        fail(scrubber.segment(), lastOffset, corruption, () -> failUnlessDeleted(scrubber, corruption));
        return true;
    }

    /**
     * Moves a scrubber that has found corruption to the log start. Returns false if the corruption is not wholly in
     * deleted records, or keeps readers from finding the log start.
     */
    private boolean skipDeleted(SegmentScrubber scrubber) {
        final long start = segments.view().startOffset();
        final Segment segment = scrubber.segment();
        if (scrubber.endOffset() <= start) {
            return scrubber.skipTo(segment.size(), scrubber.endOffset());
        }
        if (scrubber.nextOffset() >= start) {
            return false;
        }
        MappedFile mapping = null;
        try {
            // First, because the mapping may not cover a later size.
            final int size = segment.size();
            mapping = segment.acquire();
            if (mapping == null) {
                return false;
            }
            final int at = segment.positionOf(mapping.contents(), start, size);
            if (at == size) {
                return false;
            }
            final long baseOffset = BatchDescriptor.baseOffset(mapping.contents(), at);
            // After a gap, the lookup may have passed over a batch whose base offset was lowered.
            return (baseOffset <= start || settings.config().cleanupPolicy().compacts())
                    && scrubber.skipTo(at, baseOffset);
        } catch (final StorageException | InternalError e) {
            return false;
        } finally {
            if (mapping != null) {
                mapping.release();
            }
        }
    }

    public boolean holds(Segment segment) {
        return status.isUsable() && segments.view().contains(segment);
    }

    /**
     * Returns the error if a file is missing between a segment's last batch and the next segment, or else null. It
     * is also {@linkplain #fail reported}.
     */
    public @Nullable CorruptLogException checkNoneMissing(Segment segment, long nextOffset, long nextBase)
            throws IOException {
        final Path directory = context.files().directory();
        if (Math.max(nextOffset, segments.view().startOffset()) >= nextBase
                || SegmentGaps.isLegal(context.files().fileSystem(), directory, segment.baseOffset(), nextBase)) {
            return null;
        }
        final CorruptLogException missing = SegmentGaps.missing(directory, nextOffset, nextBase);
        fail(segment, missing);
        return missing;
    }

    /** Reports corruption that may reach to the end of a segment. */
    public void fail(Segment segment, CorruptLogException corruption) {
        fail(segment, lastOffsetOf(segment), corruption, () -> fail(segment, corruption));
    }

    /**
     * Fails the log if the listener agrees. Ignored if the segment was deleted or truncated, or the log closed, during
     * the scrub, because files change before the view does.
     */
    private void fail(Segment segment, long lastOffset, CorruptLogException corruption, Runnable repetition) {
        // Files are changed under this lock, which is held until the view is updated.
        synchronized (status.flushLock()) {
            if (holds(segment) && mustFail(lastOffset, corruption)) {
                status.fail("log is corrupt", corruption);
            }
            if (holds(segment) && context.replicaLimits() != null) {
                report = repetition;
            }
        }
    }

    /** Tells the listener of corruption that ends at an offset, and returns whether the log must fail. */
    public boolean mustFail(long lastOffset, CorruptLogException corruption) {
        lastCorruptOffset = Math.max(lastCorruptOffset, lastOffset);
        return mustFail.test(corruption);
    }

    public long lastOffsetOf(Segment segment) {
        final LogView view = segments.view();
        return view.endOf(view.floor(segment.baseOffset()), view.endOffset()) - 1;
    }

    /** Returns the highest offset that was reported as corrupt, or -1. Any thread may call this. */
    public long lastCorruptOffset() {
        return lastCorruptOffset;
    }

    /** Repeats the last report to a broker, which drops it while it is overloaded or has yet to serve the log. */
    public void repeatReport() {
        final Runnable last = report;
        if (last != null) {
            report = null;
            last.run();
        }
    }
}
