package io.tidemark.log;

import io.tidemark.log.codec.CodecDiagnosis;

/**
 * Thrown when the library for a compression codec is missing, or cannot load its native code. The message names the
 * cause and the remedy. Nothing was stored.
 */
public final class MissingCodecException extends InvalidBatchException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param compression the compression whose library cannot be loaded
     * @param cause the cause
     */
    public MissingCodecException(Compression compression, Throwable cause) {
        super("the library of a codec cannot be loaded: codec=" + compression.label() + ", artifact="
                + compression.artifact() + "; " + CodecDiagnosis.explain(compression, cause));
        initCause(cause);
    }
}
