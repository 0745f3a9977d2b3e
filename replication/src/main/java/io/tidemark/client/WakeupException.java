package io.tidemark.client;

/** Thrown by the call that {@link Consumer#wakeup()} ends. The consumer stays usable. */
public final class WakeupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception. */
    public WakeupException() {
        super("the consumer was woken up");
    }
}
