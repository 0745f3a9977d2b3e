/**
 * Reads an archive, and bounds the time and space that its store may take.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.archive.remote;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
