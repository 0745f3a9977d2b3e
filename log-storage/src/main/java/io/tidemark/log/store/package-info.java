/**
 * Manages a data directory for {@code LogStore}: locking, loading and removing logs, checkpoints and maintenance.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.store;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
