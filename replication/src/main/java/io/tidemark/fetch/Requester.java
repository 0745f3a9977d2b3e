package io.tidemark.fetch;

import io.tidemark.transport.Connection;

/** The source of a request that can be parked. */
public interface Requester {
    /** Returns the connection to reply on, which may already be closed. */
    Connection connection();

    void onParked();

    /** Called when a parked request is completed or dropped. */
    void onUnparked();

    /** Schedules a flush of the connection at the end of the batch of events. */
    void onSent();

    /** Checks the right to a parked read again. If it was revoked, sends the reply and returns false. */
    default boolean readmitConsume(long correlationId, String topic) {
        return true;
    }
}
