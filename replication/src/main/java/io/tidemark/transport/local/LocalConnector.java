package io.tidemark.transport.local;

import io.tidemark.security.Principal;
import io.tidemark.transport.ConnectionHandler;
import java.util.List;
import java.util.Queue;
import org.agrona.concurrent.ManyToManyConcurrentArrayQueue;

/**
 * Opens in-process connections on behalf of remote clients. They always have a principal, and share one pool of request
 * buffers, so that idle clients hold no direct memory. Owned by one thread.
 */
public final class LocalConnector implements AutoCloseable {
    private static final int POOL_SIZE = 64;

    private final List<? extends LocalLane> lanes;
    private final Queue<LocalMessage> requestPool = new ManyToManyConcurrentArrayQueue<>(POOL_SIZE);
    private long count;

    public LocalConnector(List<? extends LocalLane> lanes) {
        this.lanes = lanes;
    }

    /** Returns an open connection. The lane runs {@code wakeUp} when the connection should be polled. */
    public ClientEnd connect(Principal principal, String peer, Runnable wakeUp, ConnectionHandler handler) {
        LocalChannel channel = new LocalChannel(wakeUp, principal.name(), peer, requestPool);
        ClientEnd connection = new ClientEnd(channel, count++, lanes, handler);
        connection.poll();
        return connection;
    }

    /** Frees the pool. Close the connections first. */
    @Override
    public void close() {
        LocalChannel.free(requestPool);
    }
}
