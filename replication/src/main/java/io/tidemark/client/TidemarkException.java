package io.tidemark.client;

import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Thrown when a client operation fails. Subclasses mark the failures that callers usually handle separately. */
public class TidemarkException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode reason;
    private final boolean outcomeUnknown;

    /**
     * Creates an exception.
     *
     * @param reason the error code
     * @param text the detail message
     * @param cause the cause, or null
     */
    public TidemarkException(ErrorCode reason, String text, @Nullable Throwable cause) {
        this(reason, text, cause, false);
    }

    /**
     * Creates an exception that states whether the operation may have taken effect.
     *
     * @param reason the error code
     * @param text the detail message
     * @param cause the cause, or null
     * @param outcomeUnknown see {@link #outcomeUnknown()}
     */
    public TidemarkException(ErrorCode reason, String text, @Nullable Throwable cause, boolean outcomeUnknown) {
        super(text, cause);
        this.outcomeUnknown = outcomeUnknown;
        this.reason = reason;
    }

    /** Returns the error code, which is never {@code NONE}. */
    public ErrorCode reason() {
        return reason;
    }

    /** Returns whether the same call may succeed later. */
    public boolean retriable() {
        return reason.retriable();
    }

    /**
     * Returns whether the failed send or admin call may have taken effect, or still may. Sending the record again can
     * then store it twice.
     *
     * <p>The outcome of a send is unknown if an attempt may have reached the broker, and the producer stops retrying
     * before it learns the result. It stops at the delivery timeout or its limit of retries, when it is closed or its
     * client fails, when authentication or authorization fails, and when the topic is deleted. It also stops if the
     * broker can no longer recognize a duplicate, for example because it has evicted the producer.
     *
     * @return false if the record was not stored, or the change was not made, and never will be
     */
    public boolean outcomeUnknown() {
        return outcomeUnknown;
    }

    /**
     * Returns a copy for an operation that may have taken effect. This exception is unchanged, because it may be
     * shared with operations that did not.
     *
     * @return an exception with the same reason and cause, whose {@link #outcomeUnknown()} is true
     */
    public TidemarkException withUnknownOutcome() {
        return new TidemarkException(reason, unknownOutcomeMessage(), getCause(), true);
    }

    final String unknownOutcomeMessage() {
        return "outcome unknown, " + getMessage();
    }
}
