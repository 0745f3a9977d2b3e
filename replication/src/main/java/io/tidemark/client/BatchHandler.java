package io.tidemark.client;

import java.util.List;

/**
 * Handles several messages of a {@link Listener} at once. With several workers, it is called concurrently for different
 * partitions.
 *
 * @param <T> the type of values
 */
@FunctionalInterface
public interface BatchHandler<T> {
    /**
     * Handles one or more consecutive messages of one partition.
     *
     * @throws Exception to fail the whole batch. The listener then delivers its records in ever smaller batches. Only a
     *     record that fails alone uses an attempt
     */
    void handle(List<Message<T>> messages) throws Exception;
}
