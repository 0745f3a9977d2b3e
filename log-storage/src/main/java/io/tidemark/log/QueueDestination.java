package io.tidemark.log;

import java.util.List;

/** Receives the messages of a {@link LogQueue}, on one of the queue's threads. */
@FunctionalInterface
public interface QueueDestination {
    /**
     * Delivers messages. When it returns, they count as delivered, and the queue may delete them.
     *
     * @param batch one or more messages, in the order of their offsets. The list cannot be changed
     * @throws Exception to get all of them again after a pause
     */
    void deliver(List<LogRecord> batch) throws Exception;
}
