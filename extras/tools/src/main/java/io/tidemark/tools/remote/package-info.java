/**
 * The {@code remote} commands, which inspect and restore the archive of a standalone log.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.tools.remote;

import org.jspecify.annotations.NullMarked;
