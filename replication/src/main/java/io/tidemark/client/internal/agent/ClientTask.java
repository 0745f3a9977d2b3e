package io.tidemark.client.internal.agent;

import io.tidemark.client.TidemarkException;

/** Work that the {@link ClientAgent} drives in every cycle. Only the client thread calls these methods. */
public interface ClientTask {
    /** The {@link #idleNs} of a task that waits for something that may not wake the client thread. */
    long TICK_NS = 100_000_000L;

    /** Does the work that is due, without blocking, and returns its amount. */
    int tick(long nowNs);

    /** Returns how long the client thread may park after the last {@link #tick}. */
    long idleNs();

    /** Fails all incomplete work, because the client has stopped. */
    void end(TidemarkException reason);
}
