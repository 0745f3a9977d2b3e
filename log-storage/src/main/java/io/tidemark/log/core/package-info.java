/**
 * Implements a single {@code Log}: append, read, flush, truncation and retention, all sharing one {@code LogState}.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.core;

import org.jspecify.annotations.NullMarked;
