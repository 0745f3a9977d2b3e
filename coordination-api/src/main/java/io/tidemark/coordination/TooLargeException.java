package io.tidemark.coordination;

/**
 * Thrown when a key, value or transaction exceeds the {@link Limits}. Nothing was applied; the connection remains
 * usable.
 */
public class TooLargeException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public TooLargeException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public TooLargeException(String message, Throwable cause) {
        super(message, cause);
    }
}
