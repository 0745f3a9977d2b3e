package io.tidemark.coordination.internal;

/** A coordination client whose store is the application's database. The methods are thread-safe and never block. */
public interface SharedDatabase {
    /**
     * Returns whether the client has waited for seconds for a connection of the application's pool. The threads that
     * hold the connections may in turn be waiting for the broker.
     */
    boolean waitsForPool();

    /** Returns whether the server, when the client last connected, had a standby for which commits do not wait. */
    boolean hasAsynchronousStandby();
}
