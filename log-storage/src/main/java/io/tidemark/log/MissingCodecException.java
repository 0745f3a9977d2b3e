package io.tidemark.log;

/** Thrown when the library for a compression codec cannot be loaded. Nothing was stored. */
public final class MissingCodecException extends InvalidBatchException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param compression the compression whose library is missing
     * @param cause the cause
     */
    public MissingCodecException(Compression compression, Throwable cause) {
        super("the library of a codec cannot be loaded: codec=" + compression.label() + ", artifact="
                + compression.artifact() + "; put the artifact on the class path or the module path, or produce with"
                + " another compression");
        initCause(cause);
    }
}
