/**
 * The values of retention that a log and its broker exchange. Start at {@code Eviction}. The package {@code log.clean}
 * applies them. Everything here is immutable.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.retention;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
