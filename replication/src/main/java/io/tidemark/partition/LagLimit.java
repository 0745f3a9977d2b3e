package io.tidemark.partition;

/**
 * Limits how far a follower can lag before it is removed from the ISR.
 *
 * <p>An instantaneous record limit, as in Kafka 0.8, evicts healthy followers on every burst (KAFKA-1546). The record
 * limit therefore applies only to a follower that exceeds it for {@link #burstNs} without reducing its lag. One that is
 * catching up is subject only to the time limit.
 *
 * @param maxNs how long a follower may go without being fully caught up
 * @param maxRecords how many records it may lag without catching up, or {@link #NO_LIMIT}
 */
public record LagLimit(long maxNs, long maxRecords) {
    public static final long NO_LIMIT = Long.MAX_VALUE;

    private static final int BURST_DIVISOR = 10;

    public LagLimit {
        if (maxNs <= 0 || maxRecords <= 0) {
            throw new IllegalArgumentException(
                    "lag limits must be positive: maxNs=" + maxNs + ", maxRecords=" + maxRecords);
        }
    }

    long burstNs() {
        return maxNs / BURST_DIVISOR;
    }
}
