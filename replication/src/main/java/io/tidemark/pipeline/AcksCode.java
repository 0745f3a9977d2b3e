package io.tidemark.pipeline;

/** The values of a produce request's acks field. */
final class AcksCode {
    static final int NONE = 0;
    static final int LEADER = 1;
    static final int ALL = -1;

    private AcksCode() {}
}
