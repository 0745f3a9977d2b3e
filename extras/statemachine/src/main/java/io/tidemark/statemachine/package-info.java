/**
 * Start with {@link StateMachine}, which an application implements, and {@link Replicated}, which replicates its state.
 */
@NullMarked
package io.tidemark.statemachine;

import org.jspecify.annotations.NullMarked;
