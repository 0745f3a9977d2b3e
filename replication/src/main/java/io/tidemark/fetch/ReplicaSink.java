package io.tidemark.fetch;

import io.tidemark.log.retention.Eviction;
import org.agrona.DirectBuffer;

/**
 * Receives a follower's fetch results on the lane's thread. Results from another leader epoch are filtered out first.
 * Returning false from a callback makes the partition back off.
 */
public interface ReplicaSink {
    /** Appends batches and returns whether all were appended. The buffer is valid only during the call. */
    boolean onData(
            FollowedPartition partition,
            DirectBuffer buffer,
            int index,
            int length,
            long highWatermark,
            long logStartOffset);

    /**
     * Truncates a diverged log.
     *
     * @param epoch the leader's largest epoch not above the follower's last one
     * @param endOffset the end of that epoch in the leader's log
     */
    boolean onDiverged(FollowedPartition partition, int epoch, long endOffset);

    /** Begins to restart the log at the leader's log start, where its eviction ends. Returns whether it did. */
    boolean onOutOfRange(FollowedPartition partition, Eviction ofLeader);

    /** Receives the leader's offsets from a reply without data. */
    void onOffsetUpdate(FollowedPartition partition, long highWatermark, long logStartOffset);

    /** Called after everything from one socket read has been delivered. */
    void onBatchEnd();

    /** Called when the connection to a leader is lost or refused. */
    void onLeaderLost(int broker, long incarnation);

    /** Called when a leader rejects this broker for a reason worth logging. */
    void onRejected(int broker, String text);

    /** Called on an unexpected exception. */
    void onFailure(Throwable cause);

    /** Returns the monotonic time of the current batch of events. */
    long nowNs();

    /** Reads the same clock again, to measure work within a batch. */
    long freshNowNs();
}
