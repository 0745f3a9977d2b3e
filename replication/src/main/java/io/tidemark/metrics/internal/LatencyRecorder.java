package io.tidemark.metrics.internal;

import io.tidemark.metrics.Histogram;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts durations in fixed buckets. One thread records, without allocating, and any thread reads. */
public final class LatencyRecorder {
    private static final long[] BOUNDS_NS = Arrays.stream(new long[] {
                10,
                25,
                50,
                100,
                250,
                500,
                1_000,
                2_500,
                5_000,
                10_000,
                25_000,
                50_000,
                100_000,
                250_000,
                500_000,
                1_000_000,
                2_500_000,
                5_000_000,
                10_000_000,
                30_000_000,
                60_000_000
            })
            .map(TimeUnit.MICROSECONDS::toNanos)
            .toArray();
    private static final double SECOND_NS = 1e9;

    /** The last element counts the durations above all bounds. */
    private final AtomicLongArray counts = new AtomicLongArray(BOUNDS_NS.length + 1);

    /** The bits of a double. With thousands of requests in flight, a long would overflow within weeks. */
    private final AtomicLong sumNs = new AtomicLong();

    /** A negative duration, which a cached time can cause, counts as zero. */
    public void record(long durationNs) {
        int bucket = 0;
        while (bucket < BOUNDS_NS.length && durationNs > BOUNDS_NS[bucket]) {
            bucket++;
        }
        sumNs.setRelease(
                Double.doubleToRawLongBits(Double.longBitsToDouble(sumNs.getPlain()) + Math.max(0, durationNs)));
        counts.setRelease(bucket, counts.getPlain(bucket) + 1);
    }

    /** Adds up recorders. The count is derived from the buckets, so they agree even during recording. */
    public static Histogram merge(List<LatencyRecorder> recorders) {
        List<Histogram.Bucket> buckets = new ArrayList<>();
        long count = 0;
        for (int bucket = 0; bucket <= BOUNDS_NS.length; bucket++) {
            for (LatencyRecorder recorder : recorders) {
                count += recorder.counts.get(bucket);
            }
            if (bucket < BOUNDS_NS.length) {
                buckets.add(new Histogram.Bucket(BOUNDS_NS[bucket] / SECOND_NS, count));
            }
        }
        double totalNs = recorders.stream()
                .mapToDouble(recorder -> Double.longBitsToDouble(recorder.sumNs.get()))
                .sum();
        return new Histogram(count, totalNs / SECOND_NS, buckets);
    }
}
