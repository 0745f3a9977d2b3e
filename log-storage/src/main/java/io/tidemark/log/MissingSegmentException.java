package io.tidemark.log;

/**
 * Thrown when a read reaches offsets whose segment file is gone. The records before and after them are intact.
 *
 * <p>A log cannot detect a missing segment among records that were imported from Kafka, because gaps are legal there.
 * The same holds for a broker's directory from release 0.2 or earlier.
 */
public final class MissingSegmentException extends CorruptLogException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     */
    public MissingSegmentException(String message) {
        super(message);
    }
}
