/**
 * The types that a broker shares with the lower layers of the log. They depend on none of those layers.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.replica.shared;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
