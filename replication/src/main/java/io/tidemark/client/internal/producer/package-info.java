/**
 * The producer. Internal: not part of the API.
 *
 * <p>{@code ClientProducer} appends records to a {@code PartitionQueue} on application threads. {@code Sender} sends
 * and retries the batches on the client thread. {@code BatchPool} bounds their memory, and {@code Compressors}
 * compresses them on another thread.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.producer;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
