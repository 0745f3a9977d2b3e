package io.tidemark.transport;

import java.net.InetSocketAddress;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The network of one agent.
 *
 * <p><b>Threading:</b> owned by the thread that opened it, which must make every call but {@link #wakeUp()}. All
 * handlers are called on that thread, from inside {@link #poll()} or {@link #park(long)}, never from inside a call on a
 * {@link Connection} other than {@link Connection#close()} and {@link #close()}.
 */
public interface Transport extends AutoCloseable {
    /** Processes ready network events without blocking, and returns the work count. */
    int poll();

    /** Replaces {@link #poll()} directly after {@link #park(long)}, and may skip the sockets that it has just read. */
    default int pollAfterPark() {
        return poll();
    }

    /**
     * Waits for network events, a wake-up since the last call, or the timeout, then acts like {@link #poll()}. A
     * timeout of 0 or less does not wait.
     */
    void park(long timeoutNs);

    /**
     * Ends the wait in {@link #park(long)}, or makes the next one return at once if none is waiting now. Any thread;
     * never blocks. Does nothing after {@link #close()}.
     */
    void wakeUp();

    /**
     * Starts accepting connections and returns the bound address. Port 0 selects a free port.
     *
     * @throws TransportException if the address cannot be bound
     */
    InetSocketAddress listen(String host, int port, Function<Connection, ConnectionHandler> acceptor);

    /**
     * Starts connecting, which ends in {@link ConnectionHandler#onOpen} or {@link ConnectionHandler#onClosed}. A host
     * name is resolved on another thread, within the timeout. If it has several addresses, the connection uses the
     * first one that replies. Several of them may get the first frame, which must therefore be a handshake.
     *
     * @param timeoutNs the connect timeout, which must be positive
     * @return the connection, which can be closed but cannot send until it is open
     */
    Connection connect(String host, int port, long timeoutNs, ConnectionHandler handler);

    /** Returns the budget of the accepted connections, or null if they have none. */
    default @Nullable ReplyMemory replyMemory() {
        return null;
    }

    /** Returns the transport that owns the connections: this one, unless it decorates another. Any thread. */
    default Transport unwrap() {
        return this;
    }

    /**
     * Closes the listeners and all connections, calling {@link ConnectionHandler#onClosed} of each with no cause, and
     * releases descriptors and memory. Idempotent.
     */
    @Override
    void close();
}
