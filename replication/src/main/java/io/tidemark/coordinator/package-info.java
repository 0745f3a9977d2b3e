/**
 * The coordinators of consumer groups and of transactions. Internal: not part of the API.
 *
 * <p>The packages {@code group} and {@code transaction} decide, without clocks, threads or I/O. The package
 * {@code service} runs both on a lane, whose thread owns their state.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordinator;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
