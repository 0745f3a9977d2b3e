/**
 * The replication protocol of one partition: ISR membership, commits, truncation and duplicate detection. Internal: not
 * part of the API.
 *
 * <p>Start with {@link io.tidemark.partition.PartitionLeader} and {@link io.tidemark.partition.PartitionFollower}.
 * These classes use no file, socket, clock or thread; they take the time as an argument and report decisions through an
 * interface. They are owned by a lane and are not thread-safe.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.partition;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
