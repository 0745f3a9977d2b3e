/**
 * Retention decisions, without files, clocks or threads. Start at {@code RetentionPolicy}.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.retention;

import org.jspecify.annotations.NullMarked;
