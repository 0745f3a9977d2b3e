/**
 * What a handler works with: the request in progress ({@link io.tidemark.kafka.call.KafkaCall}), the client's login and
 * its session with the lanes, and the helpers that handlers of several packages share. The connection creates the
 * calls, the login and the session, which reach it only through {@link io.tidemark.kafka.call.ConnectionState} and
 * {@link io.tidemark.kafka.call.ConnectionControl}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka.call;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
