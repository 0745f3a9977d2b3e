package io.tidemark.log;

/** The way batches are written to disk. Neither mode loses data in a process crash. */
public enum LogDurability {
    /**
     * Small batches are copied to mapped memory, in tens of nanoseconds each, unless flushes are frequent. A power
     * failure loses data not yet flushed by {@link Log#flush}, the {@link LogConfig} flush settings or the operating
     * system.
     */
    PAGE_CACHE,
    /**
     * For logs that are flushed every few batches. Batches are buffered and written with one call into preallocated
     * blocks, whose allocation is fsynced in the background. The caller must call {@link Log#flush(long)} before
     * acknowledging them.
     */
    FSYNCED
}
