/**
 * What only a broker needs of a log and its store. Start at {@code ReplicaLog} and {@code ReplicaStore}, which {@code
 * Log.replica()} and {@code LogStore.replicas()} return.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.replica;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
