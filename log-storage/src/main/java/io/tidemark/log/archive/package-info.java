/**
 * The archive of a standalone log. This package drives it for an open log, which calls only {@link
 * io.tidemark.log.core.Archive}. {@code upload} is its protocol, and {@code remote} reads it. Start at {@code
 * LogArchive}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.archive;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
