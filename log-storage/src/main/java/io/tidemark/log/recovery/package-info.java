/**
 * Log recovery, leader epoch history, checkpoints and marker files. Start at {@code LogRecovery}. Not thread-safe
 * unless stated otherwise.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.recovery;

import org.jspecify.annotations.NullMarked;
