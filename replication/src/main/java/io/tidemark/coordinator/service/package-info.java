/**
 * Runs the coordinators of consumer groups and of transactions on a lane, as a
 * {@link io.tidemark.pipeline.context.LaneService}. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.coordinator.service.GroupService}. The packages {@code group} and
 * {@code transaction} decide. This one reads and appends their records, holds their replies until those
 * records are committed, and sends the transaction markers. It also deletes the records that all groups have consumed.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordinator.service;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
