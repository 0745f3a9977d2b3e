package io.tidemark.log;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a log's archive cannot be reached or used. The log does not fail by it, and appends continue. After an
 * outage the same call can succeed.
 */
public class RemoteStoreException extends StorageException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public RemoteStoreException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
