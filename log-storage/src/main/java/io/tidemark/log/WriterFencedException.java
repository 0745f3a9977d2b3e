package io.tidemark.log;

/**
 * Thrown when a log may not write to its archive: another log has taken it over, or it contradicts the local records.
 * The log then uploads nothing and deletes no local record by retention.
 */
public final class WriterFencedException extends RemoteStoreException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public WriterFencedException(String message) {
        super(message, null);
    }
}
