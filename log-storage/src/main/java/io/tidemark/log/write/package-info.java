/**
 * Changes the end of an open log: append, roll, flush, truncation and producer snapshots. {@link
 * io.tidemark.log.write.ActiveSegment} owns the writer.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.write;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
