package io.tidemark.pipeline.event;

/** The values of a produce request's acks field. */
public final class AcksCode {
    public static final int NONE = 0;
    public static final int LEADER = 1;
    public static final int ALL = -1;

    private AcksCode() {}
}
