package io.tidemark.log.core;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentScrubber;
import org.jspecify.annotations.Nullable;

/** The segments of a log that are closed for good, for being checked again. The maintenance thread. */
public final class ClosedSegments {
    private final Log log;
    private final LogState state;

    /**
     * The closed segments of a log.
     *
     * @param log itself
     * @param state of the log
     */
    ClosedSegments(Log log, LogState state) {
        this.log = log;
        this.state = state;
    }

    /**
     * How much there is to be checked.
     *
     * @return bytes of batches, 0 when the log is closed or has failed
     */
    public long sizeBytes() {
        final LogView view = state.view();
        return isInUse() ? view.sizeBytes() - view.active().size() : 0;
    }

    private boolean isInUse() {
        return !state.isClosed() && !state.isFailed();
    }

    /**
     * Finds a segment by what lies before it.
     *
     * @param position number of bytes, below {@link #sizeBytes()}
     * @return base offset of the segment that holds the byte after them
     */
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

    /**
     * Begins to check a segment again.
     *
     * @param fromOffset least base offset that it has
     * @param piece for the scrubber
     * @return null when no segment from there on is closed and forced
     */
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
        return new SegmentScrubber(state.files().fileSystem(), view.segment(number), endOffset, piece);
    }

    /**
     * Whether the log still consists of a segment, as it was.
     *
     * @param segment that was part of it
     * @return false after it was deleted or truncated, and when the log was closed or has failed
     */
    public boolean holds(Segment segment) {
        final LogView view = state.view();
        return isInUse() && view.segment(view.floor(segment.baseOffset())) == segment;
    }

    /**
     * Stops the log for good because a segment is damaged, if its owner wants that, and unless the segment was deleted
     * or truncated, or the log closed, while somebody looked at it: files are renamed and cut before readers are told.
     *
     * @param segment that was looked at
     * @param corruption what was seen
     */
    public void fail(Segment segment, CorruptLogException corruption) {
        // Whoever changes files holds the lock until the view says so.
        synchronized (state.flushLock()) {
            if (holds(segment) && state.callbacks().mustFail(log, corruption)) {
                state.fail("log is damaged", corruption);
            }
        }
    }
}
