/** Checks every batch of a log that is not open, and rewrites the segments that are corrupt. */
@NullMarked
package io.tidemark.log.integrity;

import org.jspecify.annotations.NullMarked;
