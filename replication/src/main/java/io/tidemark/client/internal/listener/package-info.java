/**
 * Listeners, built on the client's public interfaces. The {@code Dispatcher} of a listener owns its consumer and a
 * {@code Backlog} for each partition. The backlog's {@code Ordering} puts the records into queues: one for the whole
 * partition, or one for each unfinished key. A worker runs a {@code Turn}: some records of one {@code RecordQueue}, in
 * order.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.listener;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
