package io.tidemark.metrics.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.metrics.Histogram;
import java.util.List;
import org.junit.jupiter.api.Test;

class LatencyRecorderTest {
    @Test
    void shouldMergeIntoCumulativeBucketsWithInclusiveBounds() {
        LatencyRecorder first = new LatencyRecorder();
        LatencyRecorder second = new LatencyRecorder();
        first.record(-5);
        first.record(10_000);
        second.record(10_001);
        second.record(61_000_000_000L);

        Histogram merged = LatencyRecorder.merge(List.of(first, second));

        assertEquals(4, merged.count());
        assertEquals(61.000_020_001, merged.sum());
        assertEquals(new Histogram.Bucket(0.000_01, 2), merged.buckets().get(0));
        assertEquals(new Histogram.Bucket(0.000_025, 3), merged.buckets().get(1));
        assertEquals(
                new Histogram.Bucket(60, 3),
                merged.buckets().get(merged.buckets().size() - 1));
    }
}
