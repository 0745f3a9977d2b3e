package io.tidemark.log.clean;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.EpochEnd;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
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

/** Exposes a log's closed segments to the scrubber and the cleaner. Maintenance thread only. */
public final class ClosedSegments {
    private final Predicate<CorruptLogException> mustFail;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogSettings settings;

    public ClosedSegments(LogOwners owners, Predicate<CorruptLogException> mustFail) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        settings = owners.settings();
        this.mustFail = mustFail;
    }

    /** Returns the bytes to scrub, or 0 if the log is closed or has failed. */
    public long sizeBytes() {
        final LogView view = segments.view();
        return status.isUsable() ? view.sizeBytes() - view.active().size() : 0;
    }

    /** Returns the base offset of the segment at a byte position within all closed segments. */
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

    /** Starts scrubbing the next sealed segment, or returns null if there is none. */
    public @Nullable SegmentScrubber scrub(long fromOffset) {
        final LogView view = segments.view();
        int number = view.floor(fromOffset);
        if (view.segment(number).baseOffset() < fromOffset) {
            number++;
        }
        if (!status.isUsable()
                || number >= view.segmentCount() - 1
                || !view.segment(number).isSealed()) {
            return null;
        }
        final long endOffset = view.segment(number + 1).baseOffset();
        return new SegmentScrubber(context.files().fileSystem(), view.segment(number), endOffset, this::isEpochOf);
    }

    /** Epochs before the log start are forgotten, and a log from Kafka may not know its earliest ones. */
    private boolean isEpochOf(int epoch, long baseOffset, long lastOffset) {
        final EpochEnd own = segments.endOffsetForEpoch(epoch);
        final EpochEnd before = segments.endOffsetForEpoch(epoch - 1);
        return lastOffset < segments.view().startOffset()
                || ((own.epoch() == BatchDescriptor.NO_EPOCH || own.endOffset() > baseOffset)
                        && (before.epoch() == BatchDescriptor.NO_EPOCH || before.endOffset() <= lastOffset));
    }

    /**
     * Moves a scrubber that has found corruption to the log start. Returns false if the corruption is not wholly in
     * deleted records, or keeps readers from finding the log start.
     */
    public boolean skipDeleted(SegmentScrubber scrubber) {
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
            mapping = segment.acquire();
            if (mapping == null) {
                return false;
            }
            final int at = segment.positionOf(mapping.contents(), start, segment.size());
            if (at == segment.size()) {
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

    /**
     * Fails the log if the listener agrees. Ignored if the segment was deleted or truncated, or the log closed, during
     * the scrub, because files change before the view does.
     */
    public void fail(Segment segment, CorruptLogException corruption) {
        // Files are changed under this lock, which is held until the view is updated.
        synchronized (status.flushLock()) {
            if (holds(segment) && mustFail.test(corruption)) {
                status.fail("log is corrupt", corruption);
            }
        }
    }
}
