/**
 * The parts of compaction that do not depend on an open log: when to compact, the key map, and reading, filtering and
 * writing batches. {@code CompactionPass} in the package {@code clean} combines them. Nothing here is thread-safe.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.compaction;

import org.jspecify.annotations.NullMarked;
