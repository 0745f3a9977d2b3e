package io.tidemark.backup;

import io.tidemark.log.TopicPartition;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A part of the cluster whose copy in a restore point is older than the point. If a partition is behind, the point can
 * have only some of the records of a transaction.
 *
 * @param partition null for the offsets of the consumer groups
 * @param completeUpTo the point has what was committed there before this time; null during the first copy
 * @param reason why it is behind. The wording may change
 */
public record Behind(
        @Nullable TopicPartition partition, @Nullable Instant completeUpTo, String reason) {}
