package io.tidemark.broker;

/**
 * Receives a broker's state changes and the partition leaderships it gains and loses.
 *
 * <p>A listener first receives the current state and leaderships, then the changes in order, and {@code CLOSED} last.
 * Leaderships are gained only while the state is {@code RUNNING}, and each is reported lost before any other state.
 *
 * <p><b>Threading:</b> each listener has its own daemon thread, in every threading mode. It may block and may call the
 * broker. What it throws is logged, and delivery continues. A listener that falls 4096 events behind skips to the
 * present: it receives only the difference between what it has seen and the current state and leaderships.
 *
 * <p>Events are asynchronous, so another broker may already lead a partition whose loss has not been reported yet. Use
 * {@link PartitionLeadership#leaderEpoch} to fence work that must be exclusive. A lost leadership never returns with
 * the same epoch, so a broker whose listener implements a leadership method needs elections after a coordination
 * outage. Other brokers keep their epochs.
 */
public interface BrokerListener {
    /**
     * Called with the current state, and then whenever it changes.
     *
     * @param state the new state
     */
    default void onStateChanged(BrokerState state) {}

    /**
     * Called when the broker becomes the leader of a partition. A new leader epoch on the same broker is reported as
     * the loss of the old leadership and the gain of a new one.
     *
     * @param leadership the partition and its leader epoch
     */
    default void onLeadershipGained(PartitionLeadership leadership) {}

    /**
     * Called when a leadership ends: the leader epoch changed, the log failed, the topic was deleted, or the broker was
     * fenced, failed or closed. During {@link Broker#close} it is called before the embedded clients are closed and the
     * leadership moves, unless this listener is the one that closes the broker.
     *
     * @param leadership the value that was passed to {@link #onLeadershipGained}
     */
    default void onLeadershipLost(PartitionLeadership leadership) {}
}
