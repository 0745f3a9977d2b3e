package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/**
 * What the Kafka port puts into the leader epoch of a ProduceRequest. Both values match any epoch.
 *
 * <p>Most Kafka clients cannot recover from UNKNOWN_PRODUCER, so the leader lets a producer that it has forgotten
 * continue with its sequence numbers. It must do so at the oldest unacknowledged batch, or a later one would overtake
 * that.
 */
@ApiStatus.Internal
public final class KafkaAppend {
    /** The producer may have an earlier batch that is not stored. */
    public static final int ANY_BATCH = -2;

    /** The batch is its producer's oldest unacknowledged one for the partition. */
    public static final int OLDEST_BATCH = -3;

    private KafkaAppend() {}

    public static boolean isMarker(int leaderEpoch) {
        return leaderEpoch == ANY_BATCH || leaderEpoch == OLDEST_BATCH;
    }
}
