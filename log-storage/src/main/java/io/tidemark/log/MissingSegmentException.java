package io.tidemark.log;

/** Thrown when a read reaches offsets whose segment file is gone. The records before and after them are intact. */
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
