package io.tidemark.client;

/**
 * Thrown by {@code flush} or {@code close} for sends that have failed without anybody seeing it. The call itself has
 * done its work. The message counts the sends and names their topics. The cause is the first of the failures, and
 * {@link #outcomeUnknown()} is true if any of the records may be stored.
 *
 * @see Producer#flush()
 */
public final class FailedSendsException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the reason of its cause. */
    public FailedSendsException(String text, TidemarkException cause, boolean outcomeUnknown) {
        super(cause.reason(), text, cause, outcomeUnknown);
    }

    /** Returns false: repeating the call would succeed, but would not send the records again. */
    @Override
    public boolean retriable() {
        return false;
    }
}
