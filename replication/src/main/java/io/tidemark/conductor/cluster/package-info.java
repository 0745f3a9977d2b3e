/**
 * The broker's metadata cache, and the watches, reads and connections that update it. Start at
 * {@link io.tidemark.conductor.cluster.ClusterView}. Confined to the conductor's thread; other threads read the image
 * that the view publishes.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.cluster;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
