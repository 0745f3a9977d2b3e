package io.tidemark.fetch;

/**
 * Settings for replica fetches.
 *
 * @param maxWaitMs how long the leader may park a fetch
 * @param maxBytes the usual payload limit of a reply, which {@link FetchSize} adapts to the link; a larger first batch
 *     is still returned whole
 * @param replyTimeoutNs how long after {@code maxWaitMs}, or after a part of a reply, a silent connection is closed
 * @param backOffMinNs the initial reconnect backoff, doubled after each failure
 * @param partitionBackOffNs the longest delay before a partition is fetched again after an error; the first is a 32nd
 *     of it, and each further one doubles
 */
public record FetchConfig(
        int maxWaitMs,
        int maxBytes,
        long connectTimeoutNs,
        long replyTimeoutNs,
        long backOffMinNs,
        long backOffMaxNs,
        long partitionBackOffNs) {
    private static final long MILLISECOND_NS = 1_000_000L;

    public FetchConfig {
        if (maxWaitMs < 0
                || maxBytes <= 0
                || connectTimeoutNs <= 0
                || replyTimeoutNs <= 0
                || backOffMinNs <= 0
                || backOffMaxNs < backOffMinNs
                || partitionBackOffNs <= 0) {
            throw new IllegalArgumentException("bad fetch settings: maxWaitMs=" + maxWaitMs + ", maxBytes=" + maxBytes
                    + ", connectTimeoutNs=" + connectTimeoutNs + ", replyTimeoutNs=" + replyTimeoutNs
                    + ", backOffMinNs=" + backOffMinNs + ", backOffMaxNs=" + backOffMaxNs + ", partitionBackOffNs="
                    + partitionBackOffNs + "; times and sizes must be positive, and backOffMinNs at most backOffMaxNs");
        }
    }

    public static FetchConfig defaults() {
        return new FetchConfig(
                500,
                1024 * 1024,
                2000 * MILLISECOND_NS,
                5000 * MILLISECOND_NS,
                20 * MILLISECOND_NS,
                1000 * MILLISECOND_NS,
                100 * MILLISECOND_NS);
    }
}
