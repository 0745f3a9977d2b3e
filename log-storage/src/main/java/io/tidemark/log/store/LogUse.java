package io.tidemark.log.store;

import java.util.function.LongSupplier;

/**
 * The options with which a log is opened.
 *
 * @param retentionLimit records at or above this offset must not be deleted; negative to keep all records
 * @param isShared whether any thread may append
 * @param isStandalone whether it has reader positions, and stores its truncations for readers in other processes
 */
public record LogUse(LongSupplier retentionLimit, boolean isShared, boolean isStandalone) {}
