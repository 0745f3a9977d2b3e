package io.tidemark.partition;

/** The result of validating a follower's fetch. Only {@link #OK} changes state. */
public enum FetchCheck {
    /** The fetch counts as an acknowledgement of everything below its offset. */
    OK,
    /** The follower's leader epoch or incarnation is outdated. */
    STALE_EPOCH,
    /** The follower has a newer epoch than this leader and must retry. */
    UNKNOWN_EPOCH,
    /** The broker is neither assigned nor being added, or it is the leader itself. */
    NOT_REPLICA,
    /** The offset lies beyond the leader's log end: the follower's log diverges, and its fetch acknowledges nothing. */
    BEYOND_LOG_END
}
