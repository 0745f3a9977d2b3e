package io.tidemark.broker;

/** The behaviour of a partition leader while its broker cannot reach the coordination service. */
public enum OnCoordinationLoss {
    /** Stops serving as soon as another broker may have taken over, until the broker has registered again. */
    STOP,

    /**
     * Keeps serving reads, and writes with acks ALL for partitions that meet their min ISR and have at
     * least two in-sync replicas. Acks NONE and LEADER are rejected. ISRs cannot change and there is no controller, so
     * the failure of an in-sync replica blocks its partitions. A broker stops if the cluster continues without it. All
     * brokers need this value, because followers must keep fetching too.
     *
     * <p>The default, {@code on.coordination.loss=CONTINUE_SAFE}, is stricter: appends that require a leader epoch
     * wait. So do read barriers, conditional appends and topics with unclean elections while a replica is out of sync.
     */
    CONTINUE_ACKS_ALL
}
