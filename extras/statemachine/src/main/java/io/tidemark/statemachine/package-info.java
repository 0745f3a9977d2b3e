/** Replicated state for an application. Start with {@link io.tidemark.statemachine.Replicated}. */
@NullMarked
package io.tidemark.statemachine;

import org.jspecify.annotations.NullMarked;
