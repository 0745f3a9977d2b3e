/**
 * Read-only checks of log directories. This package has its own parser for Kafka's record batch format v2 and its
 * indexes, so it can detect the broker's bugs. The entry points are {@code DirectoryCheck}, {@code LogDump} and {@code
 * ReplicaComparison}. No class is thread-safe.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.tools.verify;

import org.jspecify.annotations.NullMarked;
