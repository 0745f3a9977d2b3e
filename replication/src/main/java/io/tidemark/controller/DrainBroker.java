package io.tidemark.controller;

/** A step in draining a broker. Its result lists the drained brokers. */
public record DrainBroker(int broker, Action action) implements ControllerRequest {
    /** The names are those on the wire. Every action can be repeated. */
    public enum Action {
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
}
