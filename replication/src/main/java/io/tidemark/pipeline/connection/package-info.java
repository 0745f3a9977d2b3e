/**
 * The connections that a lane has accepted: who the peer is, and when the lane stops reading from it. Start at {@code
 * InboundConnection}, which passes its frames to the lane. Only {@code ConnectionHandoff} is shared between lanes.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.pipeline.connection;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
