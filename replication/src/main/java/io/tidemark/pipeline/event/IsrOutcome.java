package io.tidemark.pipeline.event;

/** The outcome of a leader's conditional write of its partition state. */
public enum IsrOutcome {
    COMMITTED,
    /** The write's conditions did not hold. The result includes the current state if it could be read. */
    CONFLICT
}
