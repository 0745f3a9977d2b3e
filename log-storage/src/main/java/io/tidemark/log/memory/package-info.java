/**
 * Creates buffers, and decodes text. Other code works against the buffer interfaces of Agrona.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.memory;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
