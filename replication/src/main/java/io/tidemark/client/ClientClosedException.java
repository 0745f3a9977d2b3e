package io.tidemark.client;

import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Thrown when the client, producer or consumer is closed. */
public final class ClientClosedException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public ClientClosedException(String text) {
        this(text, null);
    }

    /**
     * Creates an exception with a cause.
     *
     * @param text the detail message
     * @param cause the failure that stopped the client, or null after a normal close
     */
    public ClientClosedException(String text, @Nullable Throwable cause) {
        super(ErrorCode.BROKER_CLOSING, text, cause);
    }

    private ClientClosedException(String text, @Nullable Throwable cause, boolean outcomeUnknown) {
        super(ErrorCode.BROKER_CLOSING, text, cause, outcomeUnknown);
    }

    @Override
    public TidemarkException withUnknownOutcome() {
        return new ClientClosedException(unknownOutcomeMessage(), getCause(), true);
    }
}
