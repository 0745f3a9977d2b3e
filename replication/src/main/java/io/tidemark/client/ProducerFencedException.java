package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/** Thrown when a newer producer has the same transactional id. This producer can only be closed. */
public final class ProducerFencedException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception.
     *
     * @param text the detail message
     * @param outcomeUnknown whether an earlier attempt of the same commit may have succeeded
     */
    public ProducerFencedException(String text, boolean outcomeUnknown) {
        super(ErrorCode.PRODUCER_FENCED, text, null, outcomeUnknown);
    }

    @Override
    public ProducerFencedException withUnknownOutcome() {
        return new ProducerFencedException(unknownOutcomeMessage(), true);
    }
}
