/**
 * Segments, with their mappings, indexes and preallocation. Start at {@code Segment}. Only the log's owner thread
 * writes; any thread may read.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.segment;

import org.jspecify.annotations.NullMarked;
