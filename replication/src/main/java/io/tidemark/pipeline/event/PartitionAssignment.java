package io.tidemark.pipeline.event;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.state.LogHandle;
import org.jspecify.annotations.Nullable;

/**
 * A stored partition state for a lane to apply.
 *
 * @param log null if the lane already has the log, or this broker is not a replica
 * @param self this broker's current incarnation
 */
public record PartitionAssignment(
        PartitionId id, PartitionState state, @Nullable LogHandle log, Replica self) {}
