package io.tidemark.coordination;

/** Thrown when a call to a coordination service fails. The subclass indicates whether it may have taken effect. */
public class CoordinationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public CoordinationException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public CoordinationException(String message, Throwable cause) {
        super(message, cause);
    }
}
