package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when a broker rejects the client's credentials, requires some, or cannot prove its own identity. The client
 * stays usable: later calls try again, at most once a second for each connection.
 */
public final class AuthenticationException extends TidemarkException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public AuthenticationException(String text) {
        this(text, false);
    }

    private AuthenticationException(String text, boolean outcomeUnknown) {
        super(ErrorCode.AUTHENTICATION_FAILED, text, null, outcomeUnknown);
    }

    @Override
    public TidemarkException withUnknownOutcome() {
        return outcomeUnknown() ? this : new AuthenticationException(unknownOutcomeMessage(), true);
    }
}
