package io.tidemark.conductor.session;

/** A registration attempt must wait, because a process on another copy of the data directory may hold the broker id. */
public final class BrokerIdInUseException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BrokerIdInUseException(String message) {
        super(message);
    }
}
