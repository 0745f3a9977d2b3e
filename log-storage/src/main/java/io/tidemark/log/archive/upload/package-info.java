/**
 * The stored form of an archive, and the protocol that writes it. Deterministic: no clock, thread, file or socket.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.archive.upload;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
