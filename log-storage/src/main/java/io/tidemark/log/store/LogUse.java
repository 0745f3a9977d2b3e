package io.tidemark.log.store;

import java.util.function.LongSupplier;

/**
 * How a log that is opened will be used.
 *
 * @param retentionLimit records at or above this offset must not be deleted; negative when nothing may
 * @param isShared whether any thread may append
 */
public record LogUse(LongSupplier retentionLimit, boolean isShared) {}
