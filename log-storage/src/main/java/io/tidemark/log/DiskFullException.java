package io.tidemark.log;

/**
 * Thrown when disk space, quota or file descriptors are exhausted.
 * The operation had no effect, the log remains usable, and the call can
 * be retried once they are available.
 */
public class DiskFullException extends StorageException {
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

    DiskFullException(String message) {
        super(message);
    }
}
