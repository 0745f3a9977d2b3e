package io.tidemark.log;

/**
 * Stored data has a format or layout that this version does not support. The data is left in place: unlike a corrupt
 * log, it is not quarantined or replaced by a broker.
 */
public final class UnsupportedFormatException extends StorageException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what is unsupported, where it is, and what to do
     */
    public UnsupportedFormatException(String message) {
        super(message);
    }
}
