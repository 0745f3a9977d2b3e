package io.tidemark.log.io;

import java.io.IOException;

/** Thrown when a lock is held by another process or another user in this JVM. */
public final class LockHeldException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message which one
     */
    public LockHeldException(String message) {
        super(message);
    }
}
