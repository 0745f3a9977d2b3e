/**
 * Internal: the rules and stored format of a replicated state machine. Deterministic, with no clock, thread, file,
 * socket or logger, so that the simulator can run it. A class is thread-safe only if it says so.
 */
@NullMarked
package io.tidemark.statemachine.core;

import org.jspecify.annotations.NullMarked;
