/**
 * Manages a data directory for {@code LogStore}: locking, loading and removing logs, checkpoints and maintenance.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.store;

import org.jspecify.annotations.NullMarked;
