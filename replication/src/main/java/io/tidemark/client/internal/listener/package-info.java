/**
 * Listeners, built on the client's public interfaces. The entry class is {@code Listeners}, of which each client has
 * one. The {@code Dispatcher} of a listener owns its consumer and a {@code Backlog} for each partition. The backlog's
 * {@code Ordering} puts the records into queues: one for the whole partition, or one for each unfinished key. A worker
 * runs a {@code Turn}: some records of one {@code RecordQueue}, in order.
 *
 * <p>The dispatcher's thread owns the consumer, the backlogs and the queues, and makes the periodic commits. A worker
 * writes only the outcome of its turn, and runs that turn's transaction. {@code RetryTopic} has a further thread for
 * its blocking calls.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.listener;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
