/**
 * The handlers that write, read and delete the records of a partition or look up its offsets, with the state that they
 * keep between requests. The connection calls them, and they send native requests to the partition's lane.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka.records;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
