/**
 * The events of a lane. Start at {@code ReplicationEvent}, which is a slot of a ring. Its publisher fills one input
 * part, which the stages only read. Each result part has one stage as its writer.
 *
 * <pre>
 * part             written by
 * ProduceRequest   RequestDispatcher; Lane, for a batch of the lane's group coordinator
 * ReadRequest      RequestDispatcher
 * OffsetsRequest   RequestDispatcher; TimeLookup, for the second pass of a search
 * FetchReply       ReplicaEvents, for the follower's fetcher
 * Command          LaneProxy, on the sender's thread; Handshakes and LaneFaults, for a dead peer and a failed log
 * AppendResult     the append stage
 * StateChange      the append stage
 * OffsetsResult    the progress stage
 * </pre>
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.event;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
