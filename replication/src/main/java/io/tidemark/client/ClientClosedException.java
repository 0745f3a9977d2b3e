package io.tidemark.client;

import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** The client, or the part of it that was used, is closed. */
public final class ClientClosedException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /**
     * Says what failed.
     *
     * @param text what, where and what to do
     */
    public ClientClosedException(String text) {
        this(text, null);
    }

    /**
     * Says what failed, and why.
     *
     * @param text what, where and what to do
     * @param cause what ended the client, null if somebody closed it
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
