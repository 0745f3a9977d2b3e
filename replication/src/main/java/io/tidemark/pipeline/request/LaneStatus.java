package io.tidemark.pipeline.request;

import org.jspecify.annotations.Nullable;

/** What the handlers of requests ask their lane before they accept a request. */
public interface LaneStatus {
    /** Returns the time of the current duty cycle. */
    long nowNs();

    /** Returns whether another request with acks ALL may wait for its commit. */
    boolean hasRoomForPending();

    /** Returns why the lane failed, or null if it has not. */
    @Nullable
    Throwable fenceCause();
}
