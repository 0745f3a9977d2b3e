package io.tidemark.transport.local;

/** A lane as an embedded client sees it. Thread-safe; no method blocks. */
public interface LocalLane {
    /**
     * Publishes a request to the lane's ring.
     *
     * @return true if the lane now owns the message; false if the ring is full or the lane is closed
     */
    boolean offer(LocalMessage request);

    /** Makes the lane run a duty cycle soon. */
    void wakeUp();

    /** Whether the lane has stopped permanently. */
    boolean isClosed();
}
