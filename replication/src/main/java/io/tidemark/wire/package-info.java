/**
 * {@link ErrorCode} says why a request failed, and is the only API type in this package.
 *
 * <p>The rest is the wire protocol: the frame layout, and the messages that SBE generates from
 * {@code tidemark-wire.xml}.
 *
 * <p>{@code MessageWriter} encodes into a reusable buffer, and {@code MessageReader} validates a message before it is
 * decoded. This package starts no threads and does no I/O.
 */
@NullMarked
package io.tidemark.wire;

import org.jspecify.annotations.NullMarked;
