/**
 * Composes, maintains and closes one log. {@code Log} and the store both delegate to its one class.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.core;

import org.jspecify.annotations.NullMarked;
