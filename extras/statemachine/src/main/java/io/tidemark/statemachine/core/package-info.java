/**
 * Internal: the rules and stored format of a replicated state machine. Deterministic, with no clock, thread, file,
 * socket or logger, so that the simulator can run it. A class is thread-safe only if it says so.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.statemachine.core;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
