package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/** Thrown when no broker can be reached within the timeout. */
public final class BrokersUnreachableException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public BrokersUnreachableException(String text) {
        super(ErrorCode.REQUEST_TIMED_OUT, text, null);
    }
}
