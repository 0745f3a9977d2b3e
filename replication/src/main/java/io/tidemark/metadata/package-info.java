/**
 * The keys and value formats of the coordination store. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.metadata.MetadataKeys} and {@link io.tidemark.metadata.MetadataJson}.
 *
 * <p>The package {@code image} has the same metadata as immutable values. {@code move} copies it between stores, and
 * {@code rebuild} derives it from the brokers' logs.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.metadata;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
