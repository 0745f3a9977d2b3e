/**
 * The small files beside the segments, and their formats: checkpoints, markers and the leader epoch history. Start at
 * {@code SmallFile}, which replaces one atomically. Not thread-safe unless stated otherwise.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.checkpoint;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
