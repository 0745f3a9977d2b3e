/**
 * The consumer and its group membership. Internal: not part of the API.
 *
 * <p>{@code Fetcher} fills a {@code ChunkQueue} on the client thread, within the client's {@code PrefetchBudget}.
 * {@code ClientConsumer} delivers the records on the polling thread. {@code ConsumerGroup} joins and commits.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.consumer;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
