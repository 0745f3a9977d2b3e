package io.tidemark.conductor.session;

/** A registration attempt must wait for the end of another process's registration. */
public final class RegistrationBlockedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RegistrationBlockedException(String message) {
        super(message);
    }
}
