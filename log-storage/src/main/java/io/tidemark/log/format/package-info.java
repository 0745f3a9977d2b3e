/**
 * Kafka's record batch format v2: layout, varints, checksums and validation. Uses no files, threads or clocks. Start at
 * {@code BatchDescriptor}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.format;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
