/**
 * Composes, maintains and closes one log: {@code Log} and the store both delegate to {@link
 * io.tidemark.log.core.OpenLog}. The other classes wait for space or for an fsync on top of it.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.core;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
