/**
 * The wire protocol: frame layout, error codes, and the messages that SBE generates from {@code tidemark-wire.xml}.
 * Internal: not part of the API. The one exception is {@link io.tidemark.wire.ErrorCode}.
 *
 * <p>{@code MessageWriter} encodes into a reusable buffer, and {@code MessageReader} validates a message before it is
 * decoded. This package starts no threads and does no I/O.
 */
@NullMarked
package io.tidemark.wire;

import org.jspecify.annotations.NullMarked;
