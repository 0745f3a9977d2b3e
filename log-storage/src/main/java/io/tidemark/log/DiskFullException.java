package io.tidemark.log;

/**
 * Thrown when disk space or quota is exhausted. The operation had no effect, the log remains usable, and the call can
 * be retried once space is freed.
 */
public final class DiskFullException extends StorageException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param cause the cause
     */
    public DiskFullException(String message, Throwable cause) {
        super(message, cause);
    }
}
