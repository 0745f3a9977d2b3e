/**
 * Features that run on a lane through {@link io.tidemark.pipeline.context.LaneService}: the coordinators of consumer
 * groups. Internal: not part of the API.
 */
@NullMarked
package io.tidemark.service;

import org.jspecify.annotations.NullMarked;
