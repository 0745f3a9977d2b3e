package io.tidemark.coordination;

/**
 * Thrown when a write times out or loses its connection. It may have been applied, may be applied later, or may never
 * be. The outcome is final only once the key's version has moved past the expected one; reading back an unchanged
 * version proves nothing.
 */
public class OutcomeUnknownException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public OutcomeUnknownException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public OutcomeUnknownException(String message, Throwable cause) {
        super(message, cause);
    }
}
