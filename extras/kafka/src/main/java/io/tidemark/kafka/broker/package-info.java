/**
 * What all Kafka connections of one broker share: the view of the broker and its cluster, the native connections to
 * other brokers, and the timers. The listener creates them, and the sessions and handlers use them on its thread.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka.broker;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
