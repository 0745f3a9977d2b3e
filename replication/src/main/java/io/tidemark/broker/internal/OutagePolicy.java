package io.tidemark.broker.internal;

/** The values of {@code on.coordination.loss}. A third {@code OnCoordinationLoss} would break exhaustive switches. */
public enum OutagePolicy {
    STOP,
    CONTINUE_SAFE,
    CONTINUE_ACKS_ALL
}
