package io.tidemark.log;

/** Thrown when a record batch is malformed or cannot be appended. No part of that batch was stored. */
public class InvalidBatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     */
    public InvalidBatchException(String message) {
        super(message);
    }
}
