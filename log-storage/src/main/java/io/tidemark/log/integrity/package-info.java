/** Checks every batch of a log that is not open, and rewrites the segments that are corrupt. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.integrity;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
