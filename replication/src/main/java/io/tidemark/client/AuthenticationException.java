package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when a broker rejects the client's credentials, requires some, or cannot prove its own identity. The client
 * stays usable: later calls try again, at most once a second for each connection.
 *
 * <p>If one broker's certificate or login check fails while another broker accepts the client, the client tries again
 * after 1 s. After the second failure, the calls and records that need that broker fail with this exception. The other
 * partitions are not affected, and the client uses the broker again once it accepts a connection.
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
