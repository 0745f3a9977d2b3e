package io.tidemark.pipeline.connection;

import io.tidemark.fetch.Requester;
import io.tidemark.security.internal.Caller;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A lane service's view of the connection that a request came from. */
public interface ServiceClient extends Requester {
    /** Returns null if the peer is not subject to an authorizer. */
    @Nullable
    Caller caller();

    /** Returns whether requests read before the pause have reached twice the limit of pending requests. */
    boolean isOverfull();

    /** Counts a waiting request that holds these further bytes until {@link #onUnparked(long)}. */
    void onParked(long bytes);

    void onUnparked(long bytes);

    /** Queues a frame without payload, to be flushed at the end of the batch. */
    void send(DirectBuffer header, int index, int length);
}
