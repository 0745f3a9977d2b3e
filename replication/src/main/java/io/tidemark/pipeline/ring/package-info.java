/**
 * A lane's two Disruptor rings. {@code SocketRing} carries the events that the lane publishes itself, and {@code
 * LaneRing} those of other threads, which use {@code LaneProxy}. {@code StagedRing} gates each stage on the one before
 * it.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.ring;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
