package io.tidemark.metadata;

import org.jspecify.annotations.Nullable;

/** Thrown when a stored value is malformed. The message names the key, the field and the problem. */
public final class MetadataFormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String problem;

    public MetadataFormatException(String message) {
        this(message, message, null);
    }

    public MetadataFormatException(String message, Throwable cause) {
        this(message, message, cause);
    }

    MetadataFormatException(String message, String problem, @Nullable Throwable cause) {
        super(message, cause);
        this.problem = problem;
    }

    /** Returns the problem without the advice for stored values, for a document that a user wrote. */
    public String problem() {
        return problem;
    }
}
