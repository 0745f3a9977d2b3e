package io.tidemark.client.internal.support;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;

/** Converts the error codes of security to their exceptions. */
public final class AccessFailures {
    private AccessFailures() {}

    public static boolean includes(ErrorCode code) {
        return code == ErrorCode.AUTHENTICATION_FAILED || code == ErrorCode.AUTHORIZATION_FAILED;
    }

    public static TidemarkException of(ErrorCode code, String text) {
        return code == ErrorCode.AUTHENTICATION_FAILED
                ? new AuthenticationException(text)
                : new AuthorizationException(text);
    }
}
