package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordView;
import org.jspecify.annotations.Nullable;

/**
 * Puts the records of a partition into {@linkplain RecordQueue queues}, chooses the queue for the next turn, and says
 * what the partition may commit. Dispatcher's thread only, except where noted.
 */
interface Ordering {
    /** Records that wait for a delay must leave the memory to those that can run. */
    long COPIES_BYTES_MAX = 64 * 1024;

    /** What a free worker may be given. */
    enum Work {
        /** A record that must run in {@link Isolation}. */
        SUSPECT,
        /** Any other record. */
        ANY,
        /** Like {@link #ANY}, but not the retry of a key while other keys need the worker. */
        NEW
    }

    /**
     * What a partition may hold until the next step.
     *
     * @param isShort whether the listener has used up its memory, so that records which cannot run must be freed
     */
    record Limits(long bytesMax, boolean isShort) {}

    /** The consumer has resumed the partition, and will read from its committed offset. */
    void onAssigned(Consumer consumer);

    /** Returns whether {@link #onCommittedRead} is outstanding. The partition gets no turn or commit before that. */
    boolean needsCommitted();

    void onCommittedRead(@Nullable OffsetAndMetadata committed, long nowNs);

    /** Takes the record that the consumer is delivering. Returns the memory that it needs. */
    long add(RecordView record);

    /** Returns whether the next record would give one more worker something to do. */
    boolean wouldUseWorker();

    /** The consumer has passed the marker of a transaction. */
    default void onMarker() {}

    /** The log has lost the records from an offset on, and the consumer continues there. */
    void onRecordsLost(long from, long nowNs);

    /** Returns true if this has moved the consumer, so that its reset policy must not apply. */
    default boolean onOutOfRange(OffsetOutOfRangeException failure, long nowNs) {
        return false;
    }

    /** The consumer reads no more of the partition in this assignment. */
    default void onReadFailed() {}

    boolean has(Work work, long nowNs);

    /** Returns null if there is no such work after all. A transactional listener passes its consumer's positions. */
    @Nullable
    Turn beginTurn(Work work, @Nullable GroupPositions positions, long nowNs);

    /** Applies the outcome of a turn that has ended. */
    void endTurn(Turn ended, long nowNs);

    /** Returns at most how many more workers new records need now, or as soon as their sends are acknowledged. */
    int workersWanted(long nowNs);

    /** Returns at most how many turns are running or could begin. */
    int demand(long nowNs);

    /** Keeps the memory within the limits, and moves the consumer to records that must be read again. */
    void tidy(Limits limits, long nowNs);

    /** Returns how long the dispatcher may wait without a record or the end of a turn. */
    long waitNs(long nowNs);

    long bytes();

    /** Returns whether the consumer should be paused, given the memory that the partition may hold. */
    boolean hasEnough(long bytesMax);

    /** Returns whether the whole partition waits for a backoff or a delay, so that it needs no records. */
    default boolean isBackingOff(long nowNs) {
        return false;
    }

    /** Returns whether the consumer must be paused, because a loss of records cannot be applied yet. */
    boolean awaitsLoss();

    /** Returns whether only something from the consumer can give the partition work. */
    boolean isQuiet();

    /** Drops the records. The turns are abandoned, and must end before their queues get another. */
    void clear();

    /**
     * Returns the offset to commit, or null if the committed one must stay.
     *
     * @param position the consumer's position, or null while that is being looked up
     * @param isLast whether the partition is about to be revoked. A transactional listener asks only then
     */
    @Nullable
    OffsetAndMetadata committable(@Nullable OffsetAndMetadata position, boolean isLast);

    /** Returns an offset below which this listener has finished every record that it has read, or 0. Thread-safe. */
    long finishedBelow();

    /** Returns the oldest stuck record, else the oldest that has failed, but none that hangs. Thread-safe. */
    ListenerStatus.@Nullable Failure failure(long nowNs);

    /** Returns why failing keys make the whole partition wait, or null. Thread-safe. */
    default @Nullable Throwable keysFailure() {
        return null;
    }

    /** Thread-safe. */
    default int openKeys() {
        return 0;
    }

    /** Thread-safe. */
    default int failingKeys() {
        return 0;
    }

    /** Returns the keys whose first record waits for a delay in this partition. Thread-safe. */
    default long delayedKeys() {
        return 0;
    }
}
