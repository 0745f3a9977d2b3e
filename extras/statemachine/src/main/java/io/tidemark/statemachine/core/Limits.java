package io.tidemark.statemachine.core;

/**
 * Bounds the replicated sessions and results. They decide which commands apply, so all hosts need the same values.
 *
 * @param sessions the number of hosts' sessions
 * @param requests the number of request ids
 * @param resultBytes the size of the retained results, for sessions and for request ids each
 */
public record Limits(int sessions, int requests, long resultBytes) {
    /** The values of format version 1. Only tests use others. */
    public static final Limits STANDARD = new Limits(1024, 100_000, 8L << 20);
}
