package io.tidemark.client;

/** The state of a broker that gets no new replicas. */
public enum DrainState {
    /** A drain has started, and has been neither completed nor cancelled. */
    DRAINING,
    /** The broker has no replicas and can be stopped permanently. */
    RETIRED
}
