package io.tidemark.log.io;

import java.io.IOException;

/** Thrown when the file system is full, a quota is exhausted, or a file or mapping cannot grow. */
public final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean isLimit;

    /**
     * Creates the exception.
     *
     * @param message which file
     * @param cause the cause
     */
    public NoSpaceException(String message, IOException cause) {
        this(message, cause, false);
    }

    NoSpaceException(String message, IOException cause, boolean isLimit) {
        super(message, cause);
        this.isLimit = isLimit;
    }

    /**
     * Creates the exception.
     *
     * @param message which file
     */
    public NoSpaceException(String message) {
        super(message);
        isLimit = false;
    }

    /**
     * Tests whether the cause is a limit on the size of a file or on mappings, so that freeing disk space does not
     * help.
     *
     * @return true if the message names such a limit
     */
    public boolean isLimit() {
        return isLimit;
    }
}
