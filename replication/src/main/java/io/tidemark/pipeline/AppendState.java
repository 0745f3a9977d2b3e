package io.tidemark.pipeline;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.transport.ReceivedBatches;
import org.jspecify.annotations.Nullable;

/** What the append stage knows of a partition: whether it may write the log, and in which role. */
final class AppendState {
    /** Finds the whole batches in a leader's reply. */
    final ReceivedBatches received = new ReceivedBatches(true);

    private @Nullable PartitionState state;
    private PartitionRole role = PartitionRole.NONE;
    private Replica self = Replica.NONE;
    private boolean hasFailed;
    private boolean isOutdated;

    /** Notes the incarnation of this broker for which the conductor has sent a state. */
    void assignedTo(Replica process) {
        self = process;
    }

    void apply(PartitionState newer, PartitionRole ownRole) {
        state = newer;
        role = ownRole;
    }

    void forgetRole() {
        state = null;
        role = PartitionRole.NONE;
    }

    /** Blocks all further writes, because the log has failed or was released. */
    void fail() {
        hasFailed = true;
        role = PartitionRole.NONE;
    }

    void markOutdated() {
        isOutdated = true;
    }

    /** Returns -1 without a state. */
    int leaderEpoch() {
        PartitionState known = state;
        return known == null ? -1 : known.leaderEpoch();
    }

    /** Returns whether the stage may store what a leader sends. */
    boolean isFollowing() {
        return !hasFailed && role == PartitionRole.FOLLOWER;
    }

    /** Returns the last applied state; null at first and after a fence. */
    @Nullable
    PartitionState state() {
        return state;
    }

    PartitionRole role() {
        return role;
    }

    /** Returns this broker's incarnation at the time of the last state. */
    Replica self() {
        return self;
    }

    boolean hasFailed() {
        return hasFailed;
    }

    /** Returns whether the log is intact, but has to be copied again because of a compaction at the leader. */
    boolean isOutdated() {
        return isOutdated;
    }
}
