package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/** The steps in draining a broker. The names are those on the wire. Every action can be repeated. */
@ApiStatus.Internal
public enum DrainAction {
    /** Changes nothing, and ignores the broker. */
    LIST,
    /** Changes nothing, but rejects a broker that never registered. */
    CHECK,
    /** Stops giving the broker new replicas. */
    START,
    /** Ends the drain of a broker that has no replica. */
    RETIRE,
    /** Gives the broker replicas again. */
    CANCEL
}
