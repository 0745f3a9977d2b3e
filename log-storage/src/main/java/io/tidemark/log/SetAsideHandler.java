package io.tidemark.log;

/** Takes the messages that a {@link QueueDestination} keeps rejecting; see {@link RelayBuilder#setAside}. */
@FunctionalInterface
public interface SetAsideHandler {
    /**
     * Stores a message elsewhere, or gives it up. While a destination is down, every message fails, so look at the
     * failure first.
     *
     * @param failure what the destination threw last
     * @return true to continue without the message, or false to keep trying it
     * @throws Exception to keep trying it
     */
    boolean setAside(LogRecord message, Throwable failure) throws Exception;
}
