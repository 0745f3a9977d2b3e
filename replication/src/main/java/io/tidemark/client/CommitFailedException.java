package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when a commit is rejected because the consumer is not a current member of its group. The partitions' next
 * owners read the uncommitted records again. A subscribed consumer joins again when it polls.
 */
public final class CommitFailedException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception.
     *
     * @param reason the error code
     * @param text the detail message
     * @param outcomeUnknown whether an earlier attempt of the same commit may have been stored
     */
    public CommitFailedException(ErrorCode reason, String text, boolean outcomeUnknown) {
        super(reason, text, null, outcomeUnknown);
    }
}
