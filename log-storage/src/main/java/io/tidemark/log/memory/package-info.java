/**
 * Creates buffers. Other code works against the buffer interfaces of Agrona.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.memory;

import org.jspecify.annotations.NullMarked;
