package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/**
 * Thrown when a received message has an invalid length, count, type or version. Framing can no longer be trusted, so
 * the connection is closed; nothing else is affected.
 */
@ApiStatus.Internal
public class WireFormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public WireFormatException(String text) {
        super(text);
    }
}
