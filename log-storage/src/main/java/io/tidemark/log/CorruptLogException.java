package io.tidemark.log;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when completely written log data is corrupt. The data is never truncated; the message names the file and
 * position.
 */
public class CorruptLogException extends StorageException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     */
    public CorruptLogException(String message) {
        super(message);
    }

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param cause the cause, null when there is none
     */
    public CorruptLogException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
