/**
 * The second stage. Only it moves the high watermark and proposes ISR changes, through the state machines {@code
 * PartitionLeader} and {@code PartitionFollower}. It also serves fetches and reads, and requests fsyncs. It writes an
 * event's {@code OffsetsResult} and a partition's {@code ProgressState}. Start at {@code ProgressStage}.
 *
 * <p>{@code SyncAgent} and the search of a {@code TimeLookup} run on other threads.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.progress;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
