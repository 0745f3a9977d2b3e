package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * A send was not acknowledged within the delivery timeout or the retry limit, or its outcome can no longer be
 * determined. The record may be stored unless {@link #outcomeUnknown()} is false.
 */
public final class DeliveryTimeoutException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public DeliveryTimeoutException(String text) {
        this(ErrorCode.REQUEST_TIMED_OUT, text, true);
    }

    /**
     * Creates an exception that states whether the operation may have taken effect.
     *
     * @param reason the error code
     * @param text the detail message
     * @param outcomeUnknown see {@link #outcomeUnknown()}
     */
    public DeliveryTimeoutException(ErrorCode reason, String text, boolean outcomeUnknown) {
        super(reason, text, null, outcomeUnknown);
    }
}
