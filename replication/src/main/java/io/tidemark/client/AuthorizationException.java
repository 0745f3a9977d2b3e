package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when the client's principal lacks a right. The message names the principal, the right and the resource. The
 * client, its producers and its consumers stay usable, and the same call succeeds once the right is granted.
 */
public final class AuthorizationException extends TidemarkException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public AuthorizationException(String text) {
        this(text, false);
    }

    private AuthorizationException(String text, boolean outcomeUnknown) {
        super(ErrorCode.AUTHORIZATION_FAILED, text, null, outcomeUnknown);
    }

    @Override
    public TidemarkException withUnknownOutcome() {
        return new AuthorizationException(unknownOutcomeMessage(), true);
    }
}
