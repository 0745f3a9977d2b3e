/**
 * Reads and searches the segments of an open log, from any thread and without a lock.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.read;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
