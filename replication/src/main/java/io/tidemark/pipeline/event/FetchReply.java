package io.tidemark.pipeline.event;

import io.tidemark.log.retention.Eviction;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** The input of the REPLICA events: what a leader replied about one partition. The follower's fetcher fills it. */
public final class FetchReply {
    private @Nullable DirectBuffer buffer;
    private int index;
    private int length;
    private long highWatermark;
    private long logStartOffset;
    private int divergingEpoch;
    private long divergingEndOffset;
    private @Nullable Eviction eviction;

    /** For REPLICA_DATA. */
    public void fillData(DirectBuffer batches, int at, int bytes, long leaderHighWatermark, long leaderLogStart) {
        buffer = batches;
        index = at;
        length = bytes;
        fillOffsets(leaderHighWatermark, leaderLogStart);
    }

    /** For REPLICA_OFFSETS. */
    public void fillOffsets(long leaderHighWatermark, long leaderLogStart) {
        highWatermark = leaderHighWatermark;
        logStartOffset = leaderLogStart;
    }

    /** For REPLICA_DIVERGED. */
    public void fillDivergence(int epoch, long endOffset) {
        divergingEpoch = epoch;
        divergingEndOffset = endOffset;
    }

    /** For REPLICA_RESTART. */
    public void fillRestart(Eviction ofLeader) {
        eviction = ofLeader;
        logStartOffset = ofLeader.toOffset();
    }

    void clear() {
        buffer = null;
        eviction = null;
        index = 0;
        length = 0;
        fillOffsets(0, 0);
        fillDivergence(0, 0);
    }

    /** Returns the buffer that holds the batches at {@link #index}. It is valid only during the event. */
    public DirectBuffer buffer() {
        return Objects.requireNonNull(buffer);
    }

    public int index() {
        return index;
    }

    public int length() {
        return length;
    }

    public long highWatermark() {
        return highWatermark;
    }

    public long logStartOffset() {
        return logStartOffset;
    }

    /** Returns the leader's last epoch that is not above the epoch of the follower's last batch. */
    public int divergingEpoch() {
        return divergingEpoch;
    }

    /** Returns where that epoch ends in the leader's log. */
    public long divergingEndOffset() {
        return divergingEndOffset;
    }

    /** Returns what the leader lacks only because of a broker's own settings. The range may be empty. */
    public Eviction eviction() {
        return Objects.requireNonNull(eviction);
    }
}
