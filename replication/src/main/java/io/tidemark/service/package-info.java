/**
 * Features that run on a lane through {@link io.tidemark.pipeline.context.LaneService}: the coordinators of consumer
 * groups. Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.service;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
