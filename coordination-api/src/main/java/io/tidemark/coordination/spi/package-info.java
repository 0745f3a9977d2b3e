/**
 * Start with {@link ClientLoop}, {@link PendingCalls}, {@link RemoteSession} and {@link WatchFeed} to write a back end.
 * They run its timers, time out its calls, keep the state of its sessions and deliver its watches.
 * {@link CallbackExecutor} and {@link CallbackFuture} run the user's callbacks. Applications do not need this package.
 */
@NullMarked
package io.tidemark.coordination.spi;

import org.jspecify.annotations.NullMarked;
