package io.tidemark.conductor.session;

/** A registration attempt must wait, because another process may still hold the broker id. */
public final class BrokerIdInUseException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BrokerIdInUseException(String message) {
        super(message);
    }
}
