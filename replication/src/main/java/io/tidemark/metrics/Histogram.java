package io.tidemark.metrics;

import java.util.List;

/**
 * The distribution of a duration since the broker or client started.
 *
 * @param count the number of observations, including those above the last bucket
 * @param sum their total in seconds
 * @param buckets cumulative counts, in ascending order of their finite bounds
 */
public record Histogram(long count, double sum, List<Bucket> buckets) {
    /**
     * A cumulative count.
     *
     * @param upperBound the inclusive bound in seconds
     * @param count the number of observations up to the bound
     */
    public record Bucket(double upperBound, long count) {}

    /** Creates an immutable value. */
    public Histogram {
        buckets = List.copyOf(buckets);
    }
}
