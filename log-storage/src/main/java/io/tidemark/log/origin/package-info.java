/**
 * Decides what the directory of a log is, and which of its files are current. {@code OriginEvidence} reads the
 * evidence, and {@code LogOrigin} is the verdict that opening, salvage, read-only access and backups all use. Changes
 * no file. Not thread-safe unless stated otherwise.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.origin;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
