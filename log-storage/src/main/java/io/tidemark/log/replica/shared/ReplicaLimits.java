package io.tidemark.log.replica.shared;

import io.tidemark.log.LogStore;
import io.tidemark.log.RecordBatch;
import java.util.function.LongSupplier;

/**
 * A {@linkplain LogStore#openReplica retention limit} that open transactions can hold back, and whose owner can end
 * them. A broker implements this; applications do not need it. The store calls it from any thread.
 */
public interface ReplicaLimits extends LongSupplier {
    /** Returns what the retention limit would be if no transaction were open. */
    long committedOffset();

    /**
     * Reports the result of each retention check.
     *
     * @param belowOffset the store is short of space, and could free some if the transactions that begin below this
     *     offset ended; -1 otherwise
     * @param isOverSizeLimit whether the log must not grow until then, because the store exceeds its size limit
     */
    void onPinned(long belowOffset, boolean isOverSizeLimit);

    /** Returns whether the decision of a transaction needs this batch, which may then use the disk reserve. */
    boolean isNeededToDecide(RecordBatch batch);

    /** Returns whether the log stores the commits of readers, which continue on a full disk. */
    default boolean storesCommits() {
        return false;
    }

    /** Returns whether the log follows a leader, and must keep fetching so that a transaction can end. */
    boolean mustKeepFetching();
}
