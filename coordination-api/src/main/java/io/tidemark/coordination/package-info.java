/**
 * A common API for coordination services: sessions, conditional transactions, reads, and watches that resynchronize
 * after every gap. Start at {@link io.tidemark.coordination.Coordinations#open} and {@link
 * io.tidemark.coordination.Coordination}. Back ends are selected by URI scheme and build on {@link
 * io.tidemark.coordination.spi}. Types are thread-safe unless stated otherwise, and no callback runs on a client
 * library's thread.
 */
@NullMarked
package io.tidemark.coordination;

import org.jspecify.annotations.NullMarked;
