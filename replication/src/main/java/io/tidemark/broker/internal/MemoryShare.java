package io.tidemark.broker.internal;

/** The parts of {@code memory.bytes}. Each covers heap and direct memory together. */
public enum MemoryShare {
    /** Partly received requests of clients. */
    REQUESTS(12),
    /** The same for other brokers, which therefore never wait for clients. */
    BROKER_REQUESTS(3),
    /** Requests that wait for a reply, and replies that wait for the socket. */
    REPLIES(12),
    CONNECTIONS(6),
    PARTITIONS(6),
    /** The last batches of each idempotent producer in each partition. */
    PRODUCERS(4),
    GROUPS(8),
    /** The key map of compaction. */
    CLEANER(6),
    INDEXES(5),
    /** Closed segments, without their indexes. */
    SEGMENTS(2);

    private static final int WHOLE = 64;

    private final int parts;

    MemoryShare(int parts) {
        this.parts = parts;
    }

    public long of(long memoryBytes) {
        return memoryBytes / WHOLE * parts;
    }
}
