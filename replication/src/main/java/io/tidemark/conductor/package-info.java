/**
 * The conductor, the thread that uses the coordination service and assigns the broker's roles. Start at {@link
 * io.tidemark.conductor.ConductorAgent}, which runs the parts that {@code ControlPlane} creates and connects. Each
 * subpackage depends only on those before it: {@code cluster}, {@code session}, {@code controller}, {@code failure}.
 *
 * <p>Unless documented otherwise, classes here and in the subpackages are confined to the conductor's thread, times are
 * monotonic nanoseconds, and {@code tick} methods return a work count.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
