package io.tidemark.security.internal;

/** Thrown when a login fails. The message contains no input and no secret, so it may be logged and sent to the peer. */
public final class ScramException extends Exception {

    private static final long serialVersionUID = 1L;

    public ScramException(String text) {
        super(text, null, false, false);
    }

    /** Also for an unknown user. */
    public static ScramException wrongPassword() {
        return new ScramException("wrong user name or password");
    }

    static ScramException otherAuthorizationId() {
        return new ScramException("the authorization id must be the user name");
    }
}
