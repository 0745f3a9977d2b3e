package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/** Thrown when none of the queried brokers has metadata for the topic. */
public final class UnknownTopicException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public UnknownTopicException(String text) {
        super(ErrorCode.UNKNOWN_TOPIC, text, null);
    }

    private UnknownTopicException(String text, boolean outcomeUnknown) {
        super(ErrorCode.UNKNOWN_TOPIC, text, null, outcomeUnknown);
    }

    @Override
    public TidemarkException withUnknownOutcome() {
        return new UnknownTopicException(unknownOutcomeMessage(), true);
    }
}
