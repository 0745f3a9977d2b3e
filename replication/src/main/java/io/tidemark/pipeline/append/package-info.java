/**
 * The first stage, and the only one that appends to logs, truncates them, and notes batches in producer tables. It also
 * derives this broker's role from each partition state. It writes an event's {@code AppendResult} and {@code
 * StateChange}, and a partition's {@code AppendState}. Start at {@code AppendStage}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.append;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
