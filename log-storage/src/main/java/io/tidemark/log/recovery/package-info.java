/**
 * Opens a log after any kind of shutdown: finds its segments, checks them and finishes interrupted operations. Start at
 * {@code LogRecovery}. Not thread-safe unless stated otherwise.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.recovery;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
