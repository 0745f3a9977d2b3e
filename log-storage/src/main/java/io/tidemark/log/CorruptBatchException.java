package io.tidemark.log;

/** Thrown when the checksum of a record batch does not match its contents. */
public final class CorruptBatchException extends InvalidBatchException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     */
    public CorruptBatchException(String message) {
        super(message);
    }
}
