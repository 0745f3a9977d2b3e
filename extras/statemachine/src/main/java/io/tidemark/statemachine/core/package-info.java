/**
 * Internal: the rules and stored format of a replicated state machine. Deterministic, with no clock, thread, file,
 * socket or logger, so that the simulator can run it. Only {@link io.tidemark.statemachine.core.Hold} is
 * thread-safe.
 */
@NullMarked
package io.tidemark.statemachine.core;

import org.jspecify.annotations.NullMarked;
