/**
 * The parts of a {@code LogQueue}: its space, and for each destination the threads that deliver, what they read next
 * and what they have delivered. {@link io.tidemark.log.queue.Relays} is the entry.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.queue;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
