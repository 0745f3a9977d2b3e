/**
 * Detects dead brokers before their sessions expire. Start at {@link io.tidemark.conductor.failure.FailureDetector}.
 * Confined to the conductor's thread.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.failure;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
