package io.tidemark.controller;

/** The strategy for assigning replicas to brokers. */
public enum Placement {
    /** Rack-aware placement from a random start. A failed broker's load is shared by all others. */
    SPREAD,
    /**
     * Replica j of partition i goes to broker (i + j) mod n, in id order. A failed broker's load goes to one neighbour.
     */
    SEQUENTIAL
}
