/**
 * The producer, consumer and admin API.
 *
 * <p>Start with {@link io.tidemark.client.Client#connect(String)}. Each client has one thread for all its connections.
 * {@link io.tidemark.client.Producer} and {@link io.tidemark.client.Admin} are thread-safe; a {@link
 * io.tidemark.client.Consumer} must be used by one thread at a time.
 */
@NullMarked
package io.tidemark.client;

import org.jspecify.annotations.NullMarked;
