package io.tidemark.broker;

/** The behaviour of a partition leader while its broker cannot reach the coordination service. */
public enum OnCoordinationLoss {
    /** Stops serving as soon as another broker may have taken over, until the broker has registered again. */
    STOP,

    /**
     * The default. Keeps serving reads, and writes with acks ALL for partitions that meet their min ISR and have at
     * least two in-sync replicas. Acks NONE and LEADER are rejected. ISRs cannot change and there is no controller, so
     * the failure of an in-sync replica blocks its partitions. A broker stops if the cluster continues without it. All
     * brokers must continue, because followers must keep fetching too.
     *
     * <p>Appends that require a leader epoch wait. So do read barriers, conditional appends and topics with unclean
     * elections while a replica is out of sync.
     */
    CONTINUE_SAFE,

    /**
     * Like {@link #CONTINUE_SAFE}, but also serves the requests that wait there. An unclean election by brokers that
     * still reach the coordination service can make their results wrong.
     */
    CONTINUE_ACKS_ALL
}
