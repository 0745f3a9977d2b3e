/**
 * The handlers for consumer groups, their offsets, producer ids and transactions, with the routers that find a
 * request's coordinator. The connection calls the handlers, and the handler of Produce uses the router to verify a
 * transaction.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka.coordinator;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
