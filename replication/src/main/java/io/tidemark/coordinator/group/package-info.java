/**
 * The coordinator of consumer groups and committed offsets, as a state machine without clocks, threads or I/O.
 * Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.coordinator.group.GroupCoordinator}. The transaction coordinator is in the
 * package {@code transaction} beside this one.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordinator.group;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
