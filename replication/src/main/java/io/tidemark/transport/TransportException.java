package io.tidemark.transport;

import org.jspecify.annotations.Nullable;

/** Thrown when an address cannot be bound or reached, or a frame is too large to send. */
public class TransportException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public TransportException(String text, @Nullable Throwable cause) {
        super(text, cause);
    }
}
