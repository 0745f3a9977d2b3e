package io.tidemark.partition;

/**
 * The time before a planned leader change in which a leader rejects acks LEADER, so that its followers can fetch all
 * that it has acknowledged (R14a).
 *
 * <p>The controller elects a successor with a write that is conditional on the partition state for which the leader
 * named its {@link Successors}. That write may be delayed for any time. The pause therefore ends only under a later
 * state, which the leader writes itself once the requests have stopped.
 *
 * <p>Owned by the progress stage. Does not allocate.
 */
final class HandoverPause {
    /** How long the pause outlasts the last request. The requester repeats it several times as often. */
    static final long LINGER_NS = 1_000_000_000L;

    private boolean isActive;
    private int partitionEpoch;
    private long untilNs;

    boolean isActive() {
        return isActive;
    }

    void extend(PartitionState stored, long nowNs) {
        isActive = true;
        partitionEpoch = stored.partitionEpoch();
        untilNs = nowNs + LINGER_NS;
    }

    /** Ends a pause that has expired. Returns true if it cannot end before another state is stored. */
    boolean expire(PartitionState stored, long nowNs) {
        if (!isActive || nowNs - untilNs < 0) {
            return false;
        }
        isActive = stored.partitionEpoch() == partitionEpoch;
        return isActive;
    }
}
