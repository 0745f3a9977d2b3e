package io.tidemark.log.segment;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A lock-free snapshot of a log's segments, start offset and truncation generation. The end offset only advances and is
 * shared by all views of a generation, so an old view may lack the segments for it. A roll or a new start creates a
 * view in the same generation; a truncation starts the next.
 *
 * <p>A reader uses one view, then checks that the generation is unchanged and its offset was not deleted. A view's
 * bytes are never overwritten.
 */
public final class LogView {
    private final Segment[] segments;
    private final long generation;
    private final long compactions;
    private final long startOffset;

    /** The end of all views of one generation. */
    private final AtomicLong end;

    private final long closedBytes;

    public LogView(Segment[] segments, long generation, long startOffset, long endOffset) {
        this(segments, generation, startOffset, new AtomicLong(endOffset), 0);
    }

    private LogView(Segment[] segments, long generation, long startOffset, AtomicLong end, long compactions) {
        this.compactions = compactions;
        this.segments = segments;
        this.generation = generation;
        this.startOffset = startOffset;
        this.end = end;
        long bytes = 0;
        for (int i = 0; i < segments.length - 1; i++) {
            bytes += segments[i].size();
        }
        closedBytes = bytes;
    }

    public LogView rolled(Segment active) {
        final Segment[] more = Arrays.copyOf(segments, segments.length + 1);
        more[segments.length] = active;
        return new LogView(more, generation, startOffset, end, compactions);
    }

    public LogView startingAt(int dropped, long offset) {
        return new LogView(
                Arrays.copyOfRange(segments, dropped, segments.length), generation, offset, end, compactions);
    }

    /** Replaces {@code count} closed segments, from the base offset of their compacted copy on. */
    public LogView compacted(int count, List<Segment> cleaned) {
        final int first = floor(cleaned.get(0).baseOffset());
        final Segment[] next = Arrays.copyOf(segments, segments.length - count + cleaned.size());
        for (int i = 0; i < cleaned.size(); i++) {
            next[first + i] = cleaned.get(i);
        }
        System.arraycopy(segments, first + count, next, first + cleaned.size(), segments.length - first - count);
        return new LogView(next, generation, startOffset, end, compactions + 1);
    }

    /** How often compaction has replaced segments in this generation. */
    public long compactions() {
        return compactions;
    }

    public boolean contains(Segment segment) {
        return segments[floor(segment.baseOffset())] == segment;
    }

    public int segmentCount() {
        return segments.length;
    }

    /**
     * Returns a segment.
     *
     * @param number 0 is the oldest
     */
    public Segment segment(int number) {
        return segments[number];
    }

    /** Returns where a segment ends, given where the active one does. */
    public long endOf(int number, long endOffset) {
        return number + 1 < segments.length ? segments[number + 1].baseOffset() : endOffset;
    }

    public Segment active() {
        return segments[segments.length - 1];
    }

    /**
     * Returns the number of the last segment that begins at or before an offset.
     *
     * @return a number, 0 when all begin after it
     */
    public int floor(long offset) {
        int low = 0;
        int high = segments.length - 1;
        while (low < high) {
            final int middle = (low + high + 1) >>> 1;
            if (segments[middle].baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the number of the oldest segment that is not sealed, or of the active one. Segments seal in order. */
    public int firstUnsealed() {
        int first = segments.length - 1;
        while (first > 0 && !segments[first - 1].isSealed()) {
            first--;
        }
        return first;
    }

    public long sizeBytes() {
        return closedBytes + active().size();
    }

    public long generation() {
        return generation;
    }

    /** Retires all segments after a failed open. */
    public void retire() {
        for (int i = 0; i < segmentCount(); i++) {
            try {
                segment(i).retire();
            } catch (final IOException e) {
                // The caller reports the original failure.
            }
        }
    }

    public long startOffset() {
        return startOffset;
    }

    public long endOffset() {
        // Acquire: pairs with the release in publishEnd; the active segment's bytes and size are visible before it.
        return end.getAcquire();
    }

    /** Moves the end forwards. Owned by the log's owner thread. */
    public void publishEnd(long offset) {
        end.setRelease(offset);
    }
}
