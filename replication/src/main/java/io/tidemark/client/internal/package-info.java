/**
 * Assembles a client and runs its thread. Internal: not part of the API.
 *
 * <p>{@code producer}, {@code consumer} and {@code admin} implement the API on top of {@code agent}, and do not use
 * each other. {@code TidemarkClient} runs the agent on a thread; {@code SteppedClient} lets the simulator step it.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
