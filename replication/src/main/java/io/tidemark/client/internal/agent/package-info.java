/**
 * The client's duty cycle, connections, metadata and calls. Internal: not part of the API.
 *
 * <p>{@code ClientAgent} runs on the client thread, and application threads submit commands to it. A {@code Call} is
 * one request with its retries. Producers and consumers are known here only as a {@code ClientTask}. The offset and
 * group requests that both consumers and the admin client make are in this package too.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.agent;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
