package io.tidemark.log;

/** When an append returns. In both modes, the record then survives a crash of the process. */
public enum LogDurability {
    /**
     * An append returns without waiting for the disk. A power failure loses the records that were not yet flushed by
     * {@link Log#flush}, {@link Log#whenDurable} or maintenance, which flushes after {@link LogConfig#flushInterval()}.
     */
    PAGE_CACHE,
    /**
     * The default. An append returns when its records survive a power failure. A batch takes one fsync, and threads
     * that append at the same time share one.
     */
    FSYNCED
}
