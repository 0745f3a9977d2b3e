/**
 * The broker's data path. A lane is one thread that owns some of a broker's partitions. It polls its sockets and its
 * ring, and passes each event through three stages: append, progress and completion. Start at {@code Lane}, which
 * connects the subpackages and isolates their failures. {@link io.tidemark.pipeline.LaneAgent} runs it.
 *
 * <p>A subpackage uses only those on lower lines of this list. The stages do not use each other.
 *
 * <pre>
 * request, append, progress, completion   decode requests; the three stages
 * context                                 what the broker gives a lane, and what the stages share
 * ring                                    the Disruptor rings, and LaneProxy for other threads
 * event                                   a slot of a ring, and its parts
 * state                                   a partition, with one part for each stage
 * connection                              an accepted connection
 * </pre>
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
