package io.tidemark.partition;

/**
 * The leader epochs of a local log, which a follower uses to find where it diverges from its leader.
 *
 * <p>An epoch without records must be replaced by the next replicated batch, even one with a lower epoch: a broker that
 * led briefly and wrote nothing may later follow a leader with more records from an older epoch.
 */
public interface EpochHistory {
    int NO_EPOCH = -1;

    /** Returns {@link #NO_EPOCH} if the log is empty. */
    int lastBatchEpoch();

    EpochEnd endOffsetForEpoch(int epoch);
}
