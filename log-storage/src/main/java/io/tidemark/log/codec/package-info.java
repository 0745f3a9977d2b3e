/**
 * Compresses and decompresses records; start at {@code Compressor} and {@code RecordStream}. Each library is referenced
 * by one class and loaded on first use. Not thread-safe.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.codec;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
