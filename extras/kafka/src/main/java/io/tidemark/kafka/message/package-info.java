/**
 * Kafka's wire format: API keys, error codes, the decoding of a request and the encoding of a reply. The listener, the
 * calls and the handlers use it, and it uses no other package of this module.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka.message;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
