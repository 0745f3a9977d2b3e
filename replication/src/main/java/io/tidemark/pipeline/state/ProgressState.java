package io.tidemark.pipeline.state;

import io.tidemark.partition.PartitionFollower;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import org.jspecify.annotations.Nullable;

/**
 * What the progress stage knows of a partition: its state machine as leader or follower, and its high watermark.
 *
 * <p>Other stages may read it, although this stage can be at another event. The completion stage reads the high
 * watermark, which only grows within an epoch, and the state. The append stage asks the leader whether it is handing
 * over, and the follower where to truncate. Each of those places explains why that is safe. Between events, {@code
 * FullLogs} tells the leader of a full disk.
 */
public final class ProgressState {
    private @Nullable PartitionState state;
    private @Nullable PartitionLeader leader;
    private int leadingIndex;
    private @Nullable PartitionFollower follower;
    private long highWatermark;
    private boolean isChanged;
    private boolean isFlushing;

    ProgressState(long highWatermark) {
        this.highWatermark = highWatermark;
    }

    public void apply(PartitionState newer) {
        state = newer;
    }

    public void forgetState() {
        state = null;
    }

    /** {@code index} is the partition's position in the stage's list of led partitions. */
    public void lead(PartitionLeader machine, int index) {
        leader = machine;
        leadingIndex = index;
    }

    public void moveToIndex(int index) {
        leadingIndex = index;
    }

    public void follow(PartitionFollower machine) {
        follower = machine;
    }

    public void endRole() {
        leader = null;
        follower = null;
    }

    /** Takes the high watermark that the leader's or the follower's state machine has decided. */
    public void moveHighWatermark(long offset) {
        highWatermark = offset;
    }

    public void markChanged() {
        isChanged = true;
    }

    public void markPublished() {
        isChanged = false;
    }

    public void beginFlush() {
        isFlushing = true;
    }

    public void endFlush() {
        isFlushing = false;
    }

    public PartitionRole role() {
        if (leader != null) {
            return PartitionRole.LEADER;
        }
        return follower == null ? PartitionRole.NONE : PartitionRole.FOLLOWER;
    }

    /** Returns -1 without a state. */
    public int leaderEpoch() {
        PartitionState known = state;
        return known == null ? -1 : known.leaderEpoch();
    }

    /** Returns the last applied state; null at first and after a fence. */
    public @Nullable PartitionState state() {
        return state;
    }

    public @Nullable PartitionLeader leader() {
        return leader;
    }

    public int leadingIndex() {
        return leadingIndex;
    }

    public @Nullable PartitionFollower follower() {
        return follower;
    }

    public long highWatermark() {
        return highWatermark;
    }

    /** Returns whether the gauge is to be published at the end of the batch. */
    public boolean isChanged() {
        return isChanged;
    }

    /** Returns whether an fsync is in flight. */
    public boolean isFlushing() {
        return isFlushing;
    }
}
