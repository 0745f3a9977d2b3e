package io.tidemark.coordination;

/** Thrown when the {@link Coordination}, watch or session is closed. The call had no effect. */
public class CoordinationClosedException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public CoordinationClosedException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public CoordinationClosedException(String message, Throwable cause) {
        super(message, cause);
    }
}
