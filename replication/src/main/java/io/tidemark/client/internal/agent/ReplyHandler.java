package io.tidemark.client.internal.agent;

import io.tidemark.transport.Frame;

/** Receives the outcome of a request. One method is called on the client thread, or both if the first throws. */
public interface ReplyHandler {
    /** Handles the reply. The frame is valid only during this call. */
    void onReply(Frame frame);

    /** Called when no reply will arrive, or {@link #onReply} failed. The broker may have processed the request. */
    void onLost(String reason);

    /** Returns how long a healthy broker may hold the request, as for a long poll. */
    default long expectedWaitNs() {
        return 0;
    }

    /** Returns how much longer the broker was asked to hold the request, because others show that it responds. */
    default long extraWaitNs() {
        return 0;
    }

    /** Returns whether the metadata now directs an overdue request, or one with an extra wait, to another broker. */
    default boolean hasMovedFrom(HostPort address) {
        return false;
    }
}
