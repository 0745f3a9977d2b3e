/**
 * The transaction coordinator, as a state machine without clocks, threads or I/O. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.coordinator.transaction.TransactionCoordinator}. It shares the groups topic and
 * the group memory with the coordinator of consumer groups. The package {@code service} runs both on a lane, whose
 * thread owns all state.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordinator.transaction;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
