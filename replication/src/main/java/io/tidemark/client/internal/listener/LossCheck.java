package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.log.TopicPartition;

/**
 * Makes a paused partition read once after each election, because only a read reveals lost records. Dispatcher's thread
 * only.
 *
 * <p>Suppose that record 4 keeps failing, so that its partition is paused, and a power failure ends the log at 2.
 * Without the check, the listener could retry the lost record for ever, and never see the new ones from offset 2 on.
 *
 * <p>The buffered records stay unless the leader reports their loss. Dropping them and fetching them again would also
 * be a check, but would lose those that retention has deleted meanwhile.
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
