package io.tidemark.log;

/** The way batches are written to disk. Neither mode loses data in a process crash. */
public enum LogDurability {
    /**
     * Batches are copied to mapped memory, in tens of nanoseconds each. A power failure loses data not yet flushed by
     * {@link Log#flush}, the {@link LogConfig} flush settings or the operating system.
     */
    PAGE_CACHE,
    /**
     * For logs that are flushed every few batches. Batches are buffered and written with one call into preallocated
     * blocks, which halves the cost of the fsync. The caller must call {@link Log#flush(long)} before acknowledging
     * them.
     */
    FSYNCED
}
