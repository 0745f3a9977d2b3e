/**
 * Framed connections for agents. Internal: not part of the API.
 *
 * <p>{@code NettyTransport} implements {@link io.tidemark.transport.Transport} over TCP, and the simulator has its own
 * implementation. A transport belongs to the thread that opened it, runs only while that thread polls or parks, and
 * calls handlers on it. Other threads may only wake it.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.transport;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
