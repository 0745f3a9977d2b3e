/**
 * Start with {@link Client}, which creates a {@link Producer}, a {@link Consumer} or a {@link Listener}, and has an
 * {@link Admin} for topics. A producer sends {@link ProducerRecord}s, and a consumer returns {@link ConsumedRecord}s.
 *
 * <p>Each client has one thread for all its connections. {@code Producer} and {@code Admin} are thread-safe; a
 * {@code Consumer} must be used by one thread at a time.
 */
@NullMarked
package io.tidemark.client;

import org.jspecify.annotations.NullMarked;
