package io.tidemark.log.core;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.EpochEnd;
import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentScrubber;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Exposes a log's closed segments to the scrubber and the cleaner. Maintenance thread only. */
public final class ClosedSegments {
    private final Log log;
    private final LogState state;

    ClosedSegments(Log log, LogState state) {
        this.log = log;
        this.state = state;
    }

    /** Returns the bytes to scrub, or 0 if the log is closed or has failed. */
    public long sizeBytes() {
        final LogView view = state.view();
        return isInUse() ? view.sizeBytes() - view.active().size() : 0;
    }

    private boolean isInUse() {
        return !state.isClosed() && !state.isFailed();
    }

    /** Returns the base offset of the segment at a byte position within all closed segments. */
    public long baseOffsetAt(long position) {
        final LogView view = state.view();
        long left = position;
        int number = 0;
        while (number < view.segmentCount() - 1 && left >= view.segment(number).size()) {
            left -= view.segment(number).size();
            number++;
        }
        return view.segment(number).baseOffset();
    }

    /** Starts scrubbing the next sealed segment, or returns null if there is none. */
    public @Nullable SegmentScrubber scrub(long fromOffset, byte[] piece) {
        final LogView view = state.view();
        int number = view.floor(fromOffset);
        if (view.segment(number).baseOffset() < fromOffset) {
            number++;
        }
        if (!isInUse()
                || number >= view.segmentCount() - 1
                || !view.segment(number).isSealed()) {
            return null;
        }
        final long endOffset = view.segment(number + 1).baseOffset();
        return new SegmentScrubber(state.files().fileSystem(), view.segment(number), endOffset, this::isEpochOf, piece);
    }

    /** Epochs before the log start are forgotten, and a log from Kafka may not know its earliest ones. */
    private boolean isEpochOf(int epoch, long baseOffset, long lastOffset) {
        final EpochEnd own = log.endOffsetForEpoch(epoch);
        final EpochEnd before = log.endOffsetForEpoch(epoch - 1);
        return lastOffset < log.logStartOffset()
                || ((own.epoch() == Log.NO_EPOCH || own.endOffset() > baseOffset)
                        && (before.epoch() == Log.NO_EPOCH || before.endOffset() <= lastOffset));
    }

    /**
     * Moves a scrubber that has found corruption to the log start. Returns false if the corruption is not wholly in
     * deleted records, or keeps readers from finding the log start.
     */
    public boolean skipDeleted(SegmentScrubber scrubber) {
        final long start = state.view().startOffset();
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
            final int at = segment.positionOf(mapping.buffer(), start, segment.size());
            if (at == segment.size()) {
                return false;
            }
            final long baseOffset = BatchDescriptor.baseOffset(mapping.buffer(), at);
            // After a gap, the lookup may have passed over a batch whose base offset was lowered.
            return (baseOffset <= start || state.config().cleanupPolicy().compacts())
                    && scrubber.skipTo(at, baseOffset);
        } catch (final StorageException | InternalError e) {
            return false;
        } finally {
            if (mapping != null) {
                mapping.release();
            }
        }
    }

    /** Whether the log can be fetched again. A replica's retention is limited by its high watermark. */
    public boolean isReplica() {
        return !state.isStandalone() && state.retentionLimit().getAsLong() != Long.MAX_VALUE;
    }

    public boolean holds(Segment segment) {
        return isInUse() && state.view().contains(segment);
    }

    /**
     * Returns the error if a file is missing between a segment's last batch and the next segment, or else null. It
     * is also {@linkplain #fail reported}.
     */
    public @Nullable CorruptLogException checkNoneMissing(Segment segment, long nextOffset, long nextBase)
            throws IOException {
        final Path directory = state.files().directory();
        if (Math.max(nextOffset, state.view().startOffset()) >= nextBase
                || SegmentGaps.isLegal(state.files().fileSystem(), directory, segment.baseOffset(), nextBase)) {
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
        synchronized (state.flushLock()) {
            if (holds(segment) && state.callbacks().mustFail(log, corruption)) {
                state.fail("log is corrupt", corruption);
            }
        }
    }
}
