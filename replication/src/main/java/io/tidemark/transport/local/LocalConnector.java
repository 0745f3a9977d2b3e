package io.tidemark.transport.local;

import io.tidemark.security.Principal;
import io.tidemark.transport.ConnectionHandler;
import java.util.List;

/**
 * Opens in-process connections on behalf of remote clients. They always have a principal, and share their pools of
 * messages, so that idle clients hold no buffers. Owned by one thread.
 */
public final class LocalConnector implements AutoCloseable {
    final MessagePool requestPool;
    final MessagePool replyPool = MessagePool.ofReplies();

    private final List<? extends LocalLane> lanes;
    private long count;

    public LocalConnector(List<? extends LocalLane> lanes, long pooledBytesMax) {
        this.lanes = lanes;
        this.requestPool = MessagePool.ofRequests(pooledBytesMax);
    }

    /** Returns an open connection. The lane runs {@code wakeUp} when the connection should be polled. */
    public ClientEnd connect(Principal principal, String peer, Runnable wakeUp, ConnectionHandler handler) {
        LocalChannel channel = new LocalChannel(wakeUp, principal.name(), peer, this);
        ClientEnd connection = new ClientEnd(channel, count++, lanes, handler);
        connection.poll();
        return connection;
    }

    /** Frees the pool. Close the connections first. */
    @Override
    public void close() {
        requestPool.clear();
    }
}
