package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when the producer's buffer stays full for the block timeout, or too many commits are incomplete. The record or
 * commit was not sent.
 */
public final class BackPressureException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public BackPressureException(String text) {
        super(ErrorCode.BACK_PRESSURE, text, null);
    }
}
