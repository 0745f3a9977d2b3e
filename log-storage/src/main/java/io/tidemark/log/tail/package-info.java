/**
 * What tails keep between reads: verified bytes, the thread that uses them, and where named readers began. Also
 * the search and the sources of a reverse cursor.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.tail;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
