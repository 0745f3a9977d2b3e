package io.tidemark.client;

/**
 * Handles the messages of a {@link Listener}. With several workers, it is called concurrently for different partitions.
 *
 * @param <T> the type of values
 */
@FunctionalInterface
public interface MessageHandler<T> {
    /**
     * Handles a message. It can be given the same record again, for example after a crash.
     *
     * @throws Exception to fail this attempt
     */
    void handle(Message<T> message) throws Exception;
}
