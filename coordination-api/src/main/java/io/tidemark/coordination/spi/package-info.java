/**
 * Building blocks for back ends: callback dispatch ({@link CallbackFuture}, {@link CallbackExecutor}), call timeouts
 * ({@link PendingCalls}), session state ({@link BackendSession}, {@link RemoteSession}), watch delivery ({@link
 * WatchFeed}) and system access ({@link SystemSeam}). Applications do not need this package.
 */
@NullMarked
package io.tidemark.coordination.spi;

import org.jspecify.annotations.NullMarked;
