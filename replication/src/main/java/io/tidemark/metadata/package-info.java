/**
 * The keys and value formats of the coordination store. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.metadata.MetadataKeys} and {@link io.tidemark.metadata.MetadataJson}.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.metadata;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
