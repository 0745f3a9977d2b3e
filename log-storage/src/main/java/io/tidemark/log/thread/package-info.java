/**
 * Runs the library's threads, so that after any throwable a component either continues or has visibly failed. Read
 * {@code Runner} first. Not API.
 *
 * <p>{@code log-storage} and {@code coordination-api} do not depend on each other, so each has this package. {@code
 * RunnerCopyTest} checks that their common classes differ only in its name.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.thread;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
