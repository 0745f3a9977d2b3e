package io.tidemark.transport;

/** Reports that one side of a connection did not accept the other's identity. The peer's process is running. */
public final class AuthenticationFailure extends TransportException {

    private static final long serialVersionUID = 1L;

    public AuthenticationFailure(String text) {
        super(text, null);
    }
}
