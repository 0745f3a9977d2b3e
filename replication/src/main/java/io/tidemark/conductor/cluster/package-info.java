/**
 * The broker's metadata cache, {@link io.tidemark.conductor.cluster.ClusterView}, and the watches, reads and
 * connections that update it. Confined to the conductor's thread.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.cluster;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
