/**
 * Copies and moves a cluster's metadata between coordination stores. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.move.LiveMove}. Nothing here blocks or reads a clock, so commands, brokers and the
 * simulator run the same code.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.move;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
