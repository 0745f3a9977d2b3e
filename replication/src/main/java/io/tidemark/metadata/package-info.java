/**
 * The keys and value formats of the coordination store. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.metadata.MetadataKeys} and {@link io.tidemark.metadata.MetadataJson}.
 */
@NullMarked
package io.tidemark.metadata;

import org.jspecify.annotations.NullMarked;
