package io.tidemark.coordination;

import java.util.List;

/**
 * Receives the events of a {@link Watch}, serially and on the callback executor. A slow or throwing listener does not
 * affect other watches. While it is busy, changes are merged per key, so memory is bounded by the number of keys. A
 * callback may use the {@link Coordination}, block on its results and close the watch.
 */
public interface WatchListener {
    /**
     * Called with the full state, initially and after every gap. It replaces everything delivered earlier.
     *
     * @param state the entries of the watched subtree, sorted by key
     */
    void onSnapshot(Listing state);

    /**
     * Called with the changes since the last callback. Each key appears once, with its latest state.
     *
     * @param changes the changes in revision order
     * @param revision the store revision that the delivered state of the subtree now reflects
     */
    void onChanges(List<Change> changes, long revision);

    /**
     * Called when the state may be stale until the next {@link #onSnapshot}. The watch retries automatically, also
     * after a rejection. {@link Watch#interruption} lists the causes.
     */
    default void onDegraded(Throwable cause) {}
}
