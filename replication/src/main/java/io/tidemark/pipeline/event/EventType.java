package io.tidemark.pipeline.event;

/** Kinds of {@link ReplicationEvent}, grouped by their input part. */
public enum EventType {
    NONE,

    // The input is ReplicationEvent.produce.
    /** A request to append a batch or a marker. */
    PRODUCE,

    // The input is ReplicationEvent.read.
    /** A follower's fetch request. */
    FETCH,
    /** A client's read. */
    CONSUME,

    // The input is ReplicationEvent.offsets.
    /** A client's offsets request. */
    OFFSETS,
    /** A client's request to raise the log start offset. */
    DELETE_RECORDS,

    // The input is ReplicationEvent.fetchReply.
    /** Batches that a leader sent to this follower. */
    REPLICA_DATA,
    /** A leader's reply that this follower's log has diverged. */
    REPLICA_DIVERGED,
    /** A leader's reply that its log starts above this follower's log end. */
    REPLICA_RESTART,
    /** A leader's high watermark without data. */
    REPLICA_OFFSETS,

    // The input is ReplicationEvent.command.
    /** A log failed: its partition is fenced. */
    PARTITION_FAILED,
    /** A partition state, from the conductor. */
    APPLY_STATE,
    /** The outcome of an ISR proposal, from the conductor. */
    ISR_RESULT,
    /** The registered brokers, from the conductor. */
    BROKERS,
    /** A process is confirmed dead. */
    PEER_DEAD,
    /** This broker's registration, from the conductor. */
    REGISTERED,
    /** The session was lost, from the conductor. */
    FENCE,
    /** An fsync completed or failed, from the sync agent. */
    FLUSHED,
    /** A log's active segment must be rolled or released, from maintenance. */
    LOG_WORK,
    /** A log is corrupt, from maintenance. */
    LOG_CORRUPT,
    /** This broker is no longer a replica of a partition, from the conductor. */
    RELEASE,
    /** The conductor's reply to a forwarded request. */
    REPLY,
    /** A planned leader change is to be prepared, from the conductor. */
    HANDOVER;

    /** Returns whether the event appends to a log or truncates it. */
    public boolean changesLog() {
        return this == PRODUCE || this == REPLICA_DATA || this == REPLICA_DIVERGED || this == REPLICA_RESTART;
    }
}
