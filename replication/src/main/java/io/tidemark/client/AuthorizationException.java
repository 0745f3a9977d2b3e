package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when the client's principal lacks a right. The message names the principal, the right and the resource. The
 * client, its producers and its consumers stay usable, and the same call succeeds once the right is granted.
 *
 * <p>If a member of a group has no right on one of its subscribed topics, it reads the others. A poll reports the
 * denial about every 10 s.
 *
 * <p>A commit or a reset of offsets stores those of the allowed topics, and then fails for the denied ones. The message
 * lists these as {@code notCommitted}, and an automatic commit logs that message. In a transaction, one denied topic
 * rejects all offsets.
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
