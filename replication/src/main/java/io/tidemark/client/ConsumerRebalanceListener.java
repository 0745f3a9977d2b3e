package io.tidemark.client;

import io.tidemark.log.TopicPartition;
import java.util.Collection;

/**
 * Observes the assignment of a group member. A rebalance revokes all partitions and then assigns the new set. All
 * members of the group then wait for each other; an {@link IncrementalRebalanceListener} avoids that.
 *
 * <p>The methods run inside {@code poll}, {@code unsubscribe} or {@code close}, on the caller's thread, and may use the
 * consumer, except to poll. That call rethrows their exceptions; the assignment changes nevertheless.
 */
public interface ConsumerRebalanceListener {
    /** Called while the consumer still owns the partitions. This is the last chance to commit their positions. */
    default void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

    /** Called with the whole new assignment, which may be empty, before any of its records is delivered. */
    default void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

    /**
     * Called when the consumer has been removed from the group. Others may own the partitions already, so commits fail.
     * By default calls {@link #onPartitionsRevoked}.
     */
    default void onPartitionsLost(Collection<TopicPartition> partitions) {
        onPartitionsRevoked(partitions);
    }
}
