package io.tidemark.log.clean;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The input to retention for one log: its offsets and segments, oldest first. Contains no client timestamps. Reused to
 * avoid allocation; not thread-safe.
 */
public final class LogFacts {
    private static final int SLOTS = 3;

    /** Of each segment the base offset, the size and when it was stored. */
    private long[] segments = new long[SLOTS];

    private int segmentCount;
    private long startOffset;
    private long endOffset;
    private long limitOffset;

    /** The offsets that only an open transaction keeps from deletion and compaction. */
    private long pinnedFrom;

    private long pinnedTo;
    private boolean hasLimitedRetention;
    private @Nullable String unlimitedTopic;

    /** Resets for another log. At least one segment must then be added. */
    public void begin(long start, long end, long limit) {
        segmentCount = 0;
        startOffset = start;
        endOffset = end;
        limitOffset = limit;
        pinnedFrom = 0;
        pinnedTo = 0;
        hasLimitedRetention = true;
        unlimitedTopic = null;
    }

    /**
     * Marks offsets that only an open transaction keeps. In a log that deletes, the limit rises to their end, so the
     * caller must keep the segments from {@link #firstPinnedSegment} itself.
     */
    public void markPinned(long fromOffset, long toOffset, boolean deletes) {
        pinnedFrom = fromOffset;
        pinnedTo = toOffset;
        limitOffset = deletes ? toOffset : limitOffset;
    }

    /** Returns the first segment with a pinned offset, or the number of segments. */
    public int firstPinnedSegment() {
        return pinnedFrom < pinnedTo ? segmentsBelow(pinnedFrom) : segmentCount;
    }

    /** Counts the closed segments that end at or below an offset. */
    int segmentsBelow(long offset) {
        int count = 0;
        while (count + 1 < segmentCount && baseOffset(count + 1) <= offset) {
            count++;
        }
        return count;
    }

    /** Returns the size of the later segments that begin with a pinned offset. */
    public long pinnedBytes() {
        long bytes = 0;
        for (int i = firstPinnedSegment() + 1; i < segmentCount && baseOffset(i) < pinnedTo; i++) {
            bytes += sizeBytes(i);
        }
        return bytes;
    }

    /** Marks a log whose policy does not delete. */
    public void markUndeletable() {
        hasLimitedRetention = false;
    }

    /** Marks a log whose policy deletes, but whose application has asked for unlimited retention. */
    public void markUnlimited(String topic) {
        hasLimitedRetention = false;
        unlimitedTopic = topic;
    }

    boolean hasLimitedRetention() {
        return hasLimitedRetention;
    }

    /** Returns the topic that {@link #markUnlimited} has named, or null. */
    @Nullable
    String unlimitedTopic() {
        return unlimitedTopic;
    }

    /** Returns the size of the segments that remain without the oldest ones. */
    public long bytesWithout(int dropped) {
        long bytes = 0;
        for (int i = dropped; i < segmentCount; i++) {
            bytes += sizeBytes(i);
        }
        return bytes;
    }

    public void add(long baseOffset, long sizeBytes, long storedAtMs) {
        final int at = segmentCount * SLOTS;
        if (at == segments.length) {
            segments = Arrays.copyOf(segments, 2 * at);
        }
        segments[at] = baseOffset;
        segments[at + 1] = sizeBytes;
        segments[at + 2] = storedAtMs;
        segmentCount++;
    }

    public int segmentCount() {
        return segmentCount;
    }

    /**
     * Returns where a segment begins.
     *
     * @param number the number of the segment, 0 is the oldest
     */
    public long baseOffset(int number) {
        return segments[number * SLOTS];
    }

    /**
     * Returns the size of a segment.
     *
     * @param number the number of the segment, 0 is the oldest
     */
    public long sizeBytes(int number) {
        return segments[number * SLOTS + 1];
    }

    /**
     * Returns how old a segment is.
     *
     * @param number the number of the segment, 0 is the oldest
     */
    public long storedAtMs(int number) {
        return segments[number * SLOTS + 2];
    }

    public long startOffset() {
        return startOffset;
    }

    public long startOffsetWithout(int dropped) {
        return dropped == 0 ? startOffset : Math.max(startOffset, baseOffset(dropped));
    }

    public long endOffset() {
        return endOffset;
    }

    /** Returns the offset at and above which nothing may be deleted; negative to keep everything. */
    public long limitOffset() {
        return limitOffset;
    }
}
