package io.tidemark.coordination;

/**
 * Thrown when the service rejects the credentials or denies access to a key. Nothing was applied. A retry helps only
 * after the certificate, password or permission has been corrected; the client need not be reopened.
 */
public class AccessDeniedException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public AccessDeniedException(String message) {
        super(message);
    }

    /** Creates an exception with the given message and cause. */
    public AccessDeniedException(String message, Throwable cause) {
        super(message, cause);
    }
}
