/**
 * The client implementation. Internal: not part of the API.
 *
 * <p>{@code ClientAgent} runs on the client thread and owns the connections, metadata, senders and fetchers.
 * {@code ClientProducer}, {@code ClientConsumer} and {@code ClientAdmin} run on application threads and submit to it.
 */
@NullMarked
package io.tidemark.client.internal;

import org.jspecify.annotations.NullMarked;
