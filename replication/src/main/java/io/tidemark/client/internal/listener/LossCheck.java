package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.log.TopicPartition;

/**
 * Makes a paused partition read once after each election, because only a read reveals lost records. Otherwise a
 * listener could retry for ever a record that the log no longer has. The buffered records stay unless the leader
 * reports their loss: retention may have deleted them meanwhile. Dispatcher's thread only.
 */
final class LossCheck {
    private int checkedEpoch;
    private boolean isPending;

    void onAssigned(int leaderEpoch) {
        checkedEpoch = leaderEpoch;
        isPending = false;
    }

    /** Begins a check if the epoch is new. The seek discards what the consumer has fetched from the former leader. */
    void onPaused(TopicPartition name, int leaderEpoch, Consumer consumer) {
        if (leaderEpoch > checkedEpoch) {
            checkedEpoch = leaderEpoch;
            final OffsetAndMetadata position =
                    consumer.groupPositions().offsets().get(name);
            if (position != null) {
                consumer.seek(name, position);
                isPending = true;
            }
        }
    }

    /** A record or a loss has arrived. */
    void onRead() {
        isPending = false;
    }

    /** Returns whether the partition must not be paused. */
    boolean isPending() {
        return isPending;
    }
}
