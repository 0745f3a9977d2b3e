package io.tidemark.backup;

import org.jspecify.annotations.Nullable;

/** Thrown when a backup cannot be written or read, or cannot be restored as requested. The message has the remedy. */
public final class BackupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. */
    public BackupException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
