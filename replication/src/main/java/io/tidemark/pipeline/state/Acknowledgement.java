package io.tidemark.pipeline.state;

import io.tidemark.wire.ErrorCode;

/** The reply that a produce request gets once the high watermark has reached {@link #nextOffset}. */
public interface Acknowledgement {
    /** Returns NONE, or the code that says which condition of the request did not hold. */
    ErrorCode outcome();

    /** Returns the offset of the batch's first record, or -1 if the log has no batch for the request. */
    long baseOffset();

    /** Returns the end of the batch. Without a batch, it returns the log end at the time of the request. */
    long nextOffset();

    /** Returns the append time that the log gave the batch, or -1. */
    long appendTimeMs();
}
