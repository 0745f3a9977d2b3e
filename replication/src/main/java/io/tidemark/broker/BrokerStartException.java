package io.tidemark.broker;

/**
 * Thrown when a broker cannot start. The one-line message gives the cause and the remedy. All of the broker's resources
 * have been released.
 */
public class BrokerStartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a detail message. */
    public BrokerStartException(String message) {
        super(message);
    }

    /** Creates an exception with a detail message and a cause. */
    public BrokerStartException(String message, Throwable cause) {
        super(message, cause);
    }
}
