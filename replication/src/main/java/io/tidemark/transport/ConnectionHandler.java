package io.tidemark.transport;

import org.jspecify.annotations.Nullable;

/**
 * Handles the events of one connection, on the transport thread.
 *
 * <p>Throwing {@link io.tidemark.wire.WireFormatException} closes the connection with that cause. Any other exception
 * is treated as a bug and propagates from {@link Transport#poll()} or {@link Transport#park(long)}.
 */
public interface ConnectionHandler {
    /** Called first, once frames can be sent. Not called if connecting fails. */
    void onOpen(Connection connection);

    /** Handles a complete frame, which is valid only during this call. */
    void onFrame(Connection connection, Frame frame);

    /** Called after the last frame of a network read. Flush buffered replies here. */
    void onReadComplete(Connection connection);

    /** Called when {@link Connection#isWritable()} may have changed. */
    void onWritable(Connection connection);

    /** Returns whether the peer is waiting for a reply, in which case the idle timeout does not apply. */
    default boolean hasPendingRequests() {
        return false;
    }

    /** Frees the replies at once, when the connection was closed to make room. {@link #onClosed} follows. */
    default void onEvicted() {}

    /**
     * Called last and exactly once, when the connection closes or fails to open.
     *
     * @param cause null after a local close or an orderly close by the peer; {@link ConnectionRefusedException} if no
     *     process is listening
     */
    void onClosed(Connection connection, @Nullable Throwable cause);
}
