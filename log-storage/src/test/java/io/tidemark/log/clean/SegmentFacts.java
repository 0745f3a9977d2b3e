package io.tidemark.log.clean;

import java.util.ArrayList;
import java.util.List;

/** One segment of {@link LogFacts}. */
public record SegmentFacts(long baseOffset, long sizeBytes, long storedAtMs) {
    /** The segments of a log, oldest first. */
    public static List<SegmentFacts> of(LogFacts log) {
        final List<SegmentFacts> segments = new ArrayList<>();
        for (int i = 0; i < log.segmentCount(); i++) {
            segments.add(new SegmentFacts(log.baseOffset(i), log.sizeBytes(i), log.storedAtMs(i)));
        }
        return segments;
    }
}
