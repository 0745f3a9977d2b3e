/**
 * The names of the files in a data directory and in a log directory. Start at {@code LogFile}. A new kind of file gets
 * a constant there, a row in the storage format's tables and a name in the offline verifier; tests compare the three.
 * Everything here is immutable.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.layout;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
