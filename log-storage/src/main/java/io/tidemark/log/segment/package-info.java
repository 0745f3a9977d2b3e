/**
 * Segments, with their mappings, indexes and preallocation. Start at {@code Segment}. Only the log's owner thread
 * writes; any thread may read.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.segment;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
