/**
 * Start with {@link Coordinations}, which opens a {@link Coordination}: a common API for coordination services. It has
 * {@link Session}s, conditional transactions ({@link Txn}), reads, and {@link Watch}es that resynchronize after every
 * gap.
 *
 * <p>Back ends are selected by URI scheme and build on {@link io.tidemark.coordination.spi}. Types are thread-safe
 * unless stated otherwise, and no callback runs on a client library's thread.
 */
@NullMarked
package io.tidemark.coordination;

import org.jspecify.annotations.NullMarked;
