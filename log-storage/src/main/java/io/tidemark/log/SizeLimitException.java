package io.tidemark.log;

/**
 * Thrown by an append to a log with {@link CleanupPolicy#NONE} when the records that maintenance may not delete have
 * reached {@link LogStoreConfig#bytesMax()}. Nothing was stored. Appends succeed again after records are deleted.
 */
public final class SizeLimitException extends DiskFullException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     */
    public SizeLimitException(String message) {
        super(message);
    }
}
