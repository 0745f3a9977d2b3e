/**
 * What the broker gives a lane, and what the stages share: settings, the lease, counters, the conductor, and the list
 * of failed logs. Start at {@code LaneContext}. A feature that keeps its state in replicated partitions plugs in as a
 * {@code LaneService}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.context;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
