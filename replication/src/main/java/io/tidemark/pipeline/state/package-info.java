/**
 * What a lane keeps for each partition. Start at {@code LanePartition}. The append stage changes its {@code
 * AppendState}, the progress stage its {@code ProgressState} with the high watermark, and the completion stage its
 * {@code PendingReplies}. The progress stage only marks those replies as due. Other threads use only the {@code
 * PartitionGauge} and the {@code AppendSettings} of its {@code LogHandle}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.state;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
