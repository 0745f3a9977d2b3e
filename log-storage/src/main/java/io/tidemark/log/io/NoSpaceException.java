package io.tidemark.log.io;

import java.io.IOException;

/** Thrown when the file system is full or a quota is exhausted. */
public final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message which file
     * @param cause the cause
     */
    public NoSpaceException(String message, IOException cause) {
        super(message, cause);
    }

    /**
     * Creates the exception.
     *
     * @param message which file
     */
    public NoSpaceException(String message) {
        super(message);
    }
}
