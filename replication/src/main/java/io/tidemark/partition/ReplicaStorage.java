package io.tidemark.partition;

/** The condition of a follower's log, as reported to its leader. Only a writable replica stays in the ISR. */
public enum ReplicaStorage {
    WRITABLE,
    /** The log is intact, but its disk has no space for the next batch. */
    FULL,
    /** The log is offline after an I/O error or corruption. */
    FAILED
}
