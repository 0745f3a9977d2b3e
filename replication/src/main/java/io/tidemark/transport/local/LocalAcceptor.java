package io.tidemark.transport.local;

import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.ReplyMemory;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A lane's ends of its in-process connections. Owned by the lane's thread. The lane takes requests from its ring
 * itself, so handlers are told only of the open and the close.
 *
 * @param <H> the lane's handler of a connection
 */
public final class LocalAcceptor<H extends ConnectionHandler> {
    private record Accepted<H>(LaneEnd connection, H handler) {}

    private final Function<Connection, H> handlers;
    private final IdentityHashMap<LocalChannel, H> byChannel = new IdentityHashMap<>();
    private final List<Accepted<H>> accepted = new ArrayList<>();
    private final @Nullable ReplyMemory budget;
    private long count;

    public LocalAcceptor(Function<Connection, H> handlers, @Nullable ReplyMemory budget) {
        this.budget = budget;
        this.handlers = handlers;
    }

    /** The handler of a request's connection, which its first request opens; null if the lane has closed it. */
    public @Nullable H handlerOf(LocalMessage request) {
        LocalChannel channel = request.channel();
        if (channel.isClosedByLane()) {
            return null;
        }
        H handler = byChannel.get(channel);
        if (handler == null) {
            LaneEnd connection = new LaneEnd(channel, count++);
            handler = handlers.apply(connection);
            accepted.add(new Accepted<>(connection, handler));
            byChannel.put(channel, handler);
            if (budget != null) {
                connection.memory.join(budget, channel::closeByLane);
            }
            handler.onOpen(connection);
        }
        return handler;
    }

    /** Releases a request after the last stage has handled it. */
    public void release(LocalMessage request) {
        request.channel().onRequestHandled(request);
    }

    /** Removes the connections that either side has closed, and returns their number. */
    public int removeClosed() {
        int removed = 0;
        for (int i = accepted.size() - 1; i >= 0; i--) {
            LaneEnd connection = accepted.get(i).connection();
            if (!connection.isOpen() || connection.channel.isDrained()) {
                connection.close();
                connection.memory.leave();
                byChannel.remove(connection.channel);
                accepted.remove(i).handler().onClosed(connection, connection.channel.failure);
                removed++;
            }
        }
        return removed;
    }

    /** Closes all connections. */
    public void close() {
        accepted.forEach(each -> each.connection().close());
        removeClosed();
    }

    private static final class LaneEnd extends LocalConnection {
        private final ReplyMemory.Account memory = new ReplyMemory.Account();

        // Since the last flush.
        private boolean hasAwaitedReply;
        private boolean hasOtherReply;

        LaneEnd(LocalChannel channel, long number) {
            super(channel, number);
        }

        @Override
        public ReplyMemory.Account memory() {
            return memory;
        }

        @Override
        LocalMessage newMessage() {
            return channel.newReply();
        }

        @Override
        void enqueue(LocalMessage reply) {
            if (channel.addReply(reply)) {
                hasAwaitedReply = true;
            } else {
                hasOtherReply = true;
            }
        }

        @Override
        public boolean isOpen() {
            return !channel.isClosedByLane();
        }

        @Override
        public boolean isWritable() {
            return isOpen();
        }

        @Override
        public void flush() {
            if (hasOtherReply || !hasAwaitedReply) {
                channel.wakeClient();
            }
            hasAwaitedReply = false;
            hasOtherReply = false;
        }

        @Override
        public void setReading(boolean on) {
            channel.setPaused(!on);
        }

        @Override
        public void close() {
            channel.closeByLane();
        }
    }
}
