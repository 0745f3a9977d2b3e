package io.tidemark.coordination;

/** Thrown when the service is unreachable: a write was definitely not sent, or a read got no reply. Safe to retry. */
public class ConnectionLostException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public ConnectionLostException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public ConnectionLostException(String message, Throwable cause) {
        super(message, cause);
    }
}
