package io.tidemark.statemachine.core;

/**
 * What the log says about the leader.
 *
 * @param term the offset of the last accepted claim, or -1
 * @param host the leader, or 0 if there is none
 * @param offset the offset of the last accepted claim, renewal or resignation, or -1
 * @param timeoutNs how long other hosts wait for a renewal
 * @param sentNs when the leader sent its last claim or renewal, by its own clock
 */
public record Lease(long term, long host, long offset, long timeoutNs, long sentNs) {
    static final Lease NONE = new Lease(Records.NO_TERM, 0, -1, 0, 0);

    boolean isCurrent(long candidateTerm) {
        return host != 0 && term == candidateTerm;
    }
}
