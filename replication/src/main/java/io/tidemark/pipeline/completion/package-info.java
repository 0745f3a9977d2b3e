/**
 * The third stage. It replies to requests, and holds a produce request with acks ALL in the partition's {@code
 * PendingReplies} until the high watermark has passed its batch. It writes no part of an event. Start at {@code
 * CompletionStage}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.completion;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
