package io.tidemark.fetch;

import io.tidemark.transport.Connection;
import org.jspecify.annotations.Nullable;

/** The source of a request that can be parked. */
public interface Requester {
    /** Returns the connection to reply on, which may already be closed. */
    Connection connection();

    /** Returns null if another request may wait. Otherwise counts a rejection and returns its message. */
    default @Nullable String rejectWait() {
        return null;
    }

    /** Returns false if replies should wait until the connection is reported as writable. */
    default boolean hasRoom() {
        return true;
    }

    void onReadParked();

    /** Called when a parked read is completed or dropped. */
    void onReadUnparked();

    /** Schedules a flush of the connection at the end of the batch of events. */
    void onSent();

    /** Like {@link #onSent}, for a reply with so many bytes of records. */
    default void onRecordsSent(int bytes) {
        onSent();
    }

    /** Checks the right to a parked read again. If it was revoked, sends the reply and returns false. */
    default boolean readmitConsume(long correlationId, String topic) {
        return true;
    }
}
