package io.tidemark.pipeline.event;

/** Who sent a batch or a marker, as far as the leader's checks depend on it. */
public enum AppendOrigin {
    /** A producer that starts a new producer epoch if the partition has forgotten it. */
    CLIENT,
    /** A Kafka client or a transactional producer. It cannot start a new epoch, so the leader lets it resume (R11). */
    RESUMING_CLIENT,
    /** A coordinator, which has checked its own batch or marker. */
    COORDINATOR
}
