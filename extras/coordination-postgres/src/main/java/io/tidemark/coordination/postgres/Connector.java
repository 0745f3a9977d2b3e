package io.tidemark.coordination.postgres;

import io.tidemark.coordination.CoordinationException;

/** Opens connections to the primary server. Thread-safe. */
interface Connector {
    /**
     * Opens a connection, and makes it the one of the link. Blocks.
     *
     * @throws CoordinationException if there is no usable server
     */
    void connect(Link link);

    /** Reports that the server has stopped replying, although it may still accept connections. */
    default void suspect() {}

    /** Returns whether a link has waited for seconds for the application's pool. */
    default boolean waitsForPool() {
        return false;
    }

    /** Returns the servers, for messages. */
    String servers();
}
