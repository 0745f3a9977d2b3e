package io.tidemark.pipeline.state;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.transport.ReceivedBatches;
import org.jspecify.annotations.Nullable;

/** What the append stage knows of a partition: whether it may write the log, and in which role. */
public final class AppendState {
    /** Finds the whole batches in a leader's reply. */
    public final ReceivedBatches received = new ReceivedBatches(true);

    private @Nullable PartitionState state;
    private PartitionRole role = PartitionRole.NONE;
    private Replica self = Replica.NONE;
    private boolean hasFailed;
    private boolean isOutdated;
    /** Also read by the sync agent. */
    private volatile @Nullable Truncation truncation;

    /** Notes the incarnation of this broker for which the conductor has sent a state. */
    public void assignedTo(Replica process) {
        self = process;
    }

    public void apply(PartitionState newer, PartitionRole ownRole) {
        state = newer;
        role = ownRole;
    }

    /** Null ends the truncation. */
    public void truncation(@Nullable Truncation begun) {
        truncation = begun;
    }

    /** Returns the truncation whose result the stage has not applied yet. */
    public @Nullable Truncation truncation() {
        return truncation;
    }

    /** After this call, no other thread changes the log's end. */
    public void stopTruncation() {
        Truncation begun = truncation;
        if (begun != null) {
            begun.stop();
        }
    }

    public void forgetRole() {
        stopTruncation();
        state = null;
        role = PartitionRole.NONE;
    }

    /** Blocks all further writes, because the log has failed or was released. */
    public void fail() {
        stopTruncation();
        hasFailed = true;
        role = PartitionRole.NONE;
    }

    public void markOutdated() {
        isOutdated = true;
    }

    /** Returns -1 without a state. */
    public int leaderEpoch() {
        PartitionState known = state;
        return known == null ? -1 : known.leaderEpoch();
    }

    /** Returns whether the stage may store what a leader sends. */
    public boolean isFollowing() {
        return !hasFailed && role == PartitionRole.FOLLOWER;
    }

    /** Returns the last applied state; null at first and after a fence. */
    public @Nullable PartitionState state() {
        return state;
    }

    public PartitionRole role() {
        return role;
    }

    /** Returns this broker's incarnation at the time of the last state. */
    public Replica self() {
        return self;
    }

    public boolean hasFailed() {
        return hasFailed;
    }

    /** Returns whether the log is intact, but has to be copied again because of a compaction at the leader. */
    public boolean isOutdated() {
        return isOutdated;
    }
}
