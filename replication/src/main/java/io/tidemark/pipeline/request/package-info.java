/**
 * Decodes and authorizes the frames of accepted connections, before the first stage. Start at {@code
 * RequestDispatcher}.
 *
 * <p>A new type of request needs a case in {@code RequestDispatcher.onFrame}. If clients may send it, it also needs a
 * rule in {@code RequestAuthorization.admit}. A request that changes a log, or that must be ordered with appends and
 * role changes, becomes an event. The case replies to any other request at once, or forwards it to the conductor.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.request;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
