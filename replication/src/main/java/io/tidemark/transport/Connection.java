package io.tidemark.transport;

import io.tidemark.log.LogSlice;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection of a {@link Transport}. Transport thread only.
 *
 * <p>Frames are buffered until {@link #flush()}. Sending on a connection that is not open only releases the payload's
 * leases. A header range covers the SBE message header and the message. For a frame above the transport's size limit,
 * the send methods throw {@link TransportException} and send nothing. If they run out of memory, they close the
 * connection.
 */
public interface Connection {
    /** Returns a positive id that is unique within the transport. */
    long id();

    /** Returns the peer's {@code host:port}, for messages. */
    String remoteAddress();

    /**
     * Returns the subject of the verified client certificate, such as {@code CN=alice}, or the principal that an
     * in-process connection was given. Null if there is none.
     */
    default @Nullable String peerPrincipal() {
        return null;
    }

    /** Returns whether this is plaintext on a port that requires TLS. The handler may only explain that and close. */
    default boolean violatesTlsRequirement() {
        return false;
    }

    /** Returns true from {@link ConnectionHandler#onOpen} until the close begins. */
    boolean isOpen();

    /**
     * Returns whether the unwritten data is below the high-water mark, which is lower while a broker is short of
     * memory. If it is still above after a {@link #flush()}, senders should wait for {@link
     * ConnectionHandler#onWritable}; further frames are buffered in memory.
     */
    boolean isWritable();

    /** Sends a frame without a payload. Copies the header. */
    void send(DirectBuffer header, int index, int length);

    /** Sends a frame with a payload, which may be empty. Copies both. */
    void send(DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength);

    /**
     * Sends a frame whose payload is the first {@code count} log slices. Copies the header and small slices, and writes
     * large ones in place. Always takes over the leases, even if it throws, and releases each when it is written or the
     * connection closes.
     */
    void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count);

    /**
     * Completes the handshake of an accepted connection, which until then is limited to small frames and a short time.
     * Call this at most once. Brokers are exempt from the connection limits and the idle timeout.
     *
     * @return false if there are too many client connections; the caller must then close this one
     */
    default boolean admit(boolean isBroker) {
        return true;
    }

    /** Returns whether the peer is a client embedded in this broker. */
    default boolean isInProcess() {
        return false;
    }

    /** Reports a problem with an accepted connection to the broker's log. The details follow the peer's address. */
    default void report(ConnectionProblem problem, String details) {}

    /** Returns the account for the requests and replies that wait on this connection. Callers keep it. */
    default ReplyMemory.Account memory() {
        return new ReplyMemory.Account();
    }

    /**
     * Prepares an outbound connection for replies with this much payload, and returns how much the caller may request:
     * less if memory is short, but never 0. Replaces the previous reservation. Must not be called from {@link
     * ConnectionHandler#onFrame}.
     */
    default int reserveReply(int payloadBytes) {
        return payloadBytes;
    }

    /** Returns whether a part of the next frame has arrived. Valid in {@link ConnectionHandler#onReadComplete}. */
    default boolean hasPartialFrame() {
        return false;
    }

    /**
     * Makes the next connection to the same name start with another address, because the reply from this one was of no
     * use. May be called after the close.
     *
     * @return how many connections it takes to hear from every address; 1 if there is no other address to try
     */
    default int skipAddress() {
        return 1;
    }

    /** Writes the buffered frames to the socket. */
    void flush();

    /**
     * Pauses or resumes reading. While paused, TCP applies back pressure, and frames already read are held until
     * reading resumes.
     */
    void setReading(boolean on);

    /**
     * Moves the connection to another transport of the same type. The new handler receives the open event, the current
     * frame and all later frames; the old one receives a close without a cause. Call this only from {@link
     * ConnectionHandler#onFrame}, before anything is sent. If the target is closed, the connection is closed too.
     *
     * @param frame the frame being handled
     * @param target the new transport, which may belong to another thread
     * @param acceptor creates the new handler, on the target's thread
     */
    void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor);

    /**
     * Closes the connection and discards unflushed frames. {@link ConnectionHandler#onClosed} follows with no cause.
     */
    void close();
}
