package io.tidemark.coordination;

/** Thrown when the session of an ephemeral key has ended. No part of the transaction was applied. */
public class SessionExpiredException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public SessionExpiredException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public SessionExpiredException(String message, Throwable cause) {
        super(message, cause);
    }
}
