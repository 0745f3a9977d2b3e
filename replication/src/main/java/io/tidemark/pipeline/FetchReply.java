package io.tidemark.pipeline;

import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** The input of the REPLICA events: what a leader replied about one partition. The follower's fetcher fills it. */
final class FetchReply {
    private @Nullable DirectBuffer buffer;
    private int index;
    private int length;
    private long highWatermark;
    private long logStartOffset;
    private int divergingEpoch;
    private long divergingEndOffset;

    /** For REPLICA_DATA. */
    void fillData(DirectBuffer batches, int at, int bytes, long leaderHighWatermark, long leaderLogStart) {
        buffer = batches;
        index = at;
        length = bytes;
        fillOffsets(leaderHighWatermark, leaderLogStart);
    }

    /** For REPLICA_OFFSETS. */
    void fillOffsets(long leaderHighWatermark, long leaderLogStart) {
        highWatermark = leaderHighWatermark;
        logStartOffset = leaderLogStart;
    }

    /** For REPLICA_DIVERGED. */
    void fillDivergence(int epoch, long endOffset) {
        divergingEpoch = epoch;
        divergingEndOffset = endOffset;
    }

    /** For REPLICA_RESTART. */
    void fillRestart(long leaderLogStart) {
        logStartOffset = leaderLogStart;
    }

    void clear() {
        buffer = null;
        index = 0;
        length = 0;
        fillOffsets(0, 0);
        fillDivergence(0, 0);
    }

    /** Returns the buffer that holds the batches at {@link #index}. It is valid only during the event. */
    DirectBuffer buffer() {
        return Objects.requireNonNull(buffer);
    }

    int index() {
        return index;
    }

    int length() {
        return length;
    }

    long highWatermark() {
        return highWatermark;
    }

    long logStartOffset() {
        return logStartOffset;
    }

    /** Returns the leader's last epoch that is not above the epoch of the follower's last batch. */
    int divergingEpoch() {
        return divergingEpoch;
    }

    /** Returns where that epoch ends in the leader's log. */
    long divergingEndOffset() {
        return divergingEndOffset;
    }
}
