package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/** Thrown when the ISR stays below the topic's minimum until the delivery timeout. The records were not stored. */
public final class NotEnoughReplicasException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public NotEnoughReplicasException(String text) {
        super(ErrorCode.NOT_ENOUGH_REPLICAS, text, null);
    }
}
