/**
 * Detects dead brokers before their sessions expire. Start at {@link io.tidemark.conductor.failure.FailureDetector}.
 * {@code SilenceDetector} finds brokers that do not reply, {@code IsolatedLeaders} replaces leaders that their
 * followers cannot reach, and {@code ReplacementDetector} finds that the cluster continues without this broker.
 * Confined to the conductor's thread.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.failure;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
