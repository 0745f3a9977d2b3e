/**
 * Reads the files of a log that another process may be changing, without locks, mappings or writes.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.readonly;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
