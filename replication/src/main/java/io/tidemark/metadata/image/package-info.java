/**
 * The cluster's metadata as immutable values: brokers, topics and partition states. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.metadata.image.ClusterImage}. The conductor builds an image and publishes it, and
 * any thread may read it.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.metadata.image;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
