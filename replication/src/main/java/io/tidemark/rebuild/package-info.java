/**
 * Derives a cluster's metadata from the inventories of its data directories. {@link
 * io.tidemark.rebuild.RebuildPlanner} decides, and {@link io.tidemark.rebuild.RepairSteps} has the requests of a
 * rebuild by running brokers, which is called a repair. Not API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.rebuild;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
