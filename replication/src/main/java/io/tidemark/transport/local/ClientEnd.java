package io.tidemark.transport.local;

import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.wire.MessageReader;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The client's end of an in-process connection. Owned by the client's thread. */
public final class ClientEnd extends LocalConnection {
    private final List<? extends LocalLane> lanes;
    private final ConnectionHandler handler;

    /** Requests that the lane had no room for, in order. */
    private final ArrayDeque<LocalMessage> backlog = new ArrayDeque<>();

    private @Nullable LocalLane lane;
    private long backlogBytes;
    private boolean opened;
    private boolean closed;
    private boolean reading = true;

    ClientEnd(LocalChannel channel, long number, List<? extends LocalLane> lanes, ConnectionHandler handler) {
        super(channel, number);
        this.lanes = lanes;
        this.handler = handler;
    }

    @Override
    LocalMessage newMessage() {
        return channel.newRequest();
    }

    @Override
    void enqueue(LocalMessage request) {
        if (lane == null) {
            lane = laneNamedBy(request.frame());
        }
        backlog.add(request);
        backlogBytes += request.size();
        // There is no system call to amortize, so the lane can start before the sender flushes.
        flush();
    }

    /** Stale metadata can name a lane that does not exist; lane 0 then rejects the Hello, as it does over TCP. */
    private LocalLane laneNamedBy(Frame hello) {
        int index = new MessageReader()
                .hello(hello.buffer(), hello.headerIndex(), hello.headerLength())
                .lane();
        return lanes.get(index < lanes.size() ? index : 0);
    }

    @Override
    public void flush() {
        while (lane != null && !backlog.isEmpty()) {
            // The lane owns the request once it is published.
            int size = backlog.getFirst().size();
            if (!channel.offerRequest(lane, backlog.getFirst())) {
                return;
            }
            backlog.removeFirst();
            backlogBytes -= size;
        }
    }

    /** Calls the handler for everything that has happened, except the close; returns the number of events. */
    public int poll() {
        if (lane != null && lane.isClosed()) {
            close();
        }
        if (closed) {
            return 0;
        }
        if (!opened) {
            opened = true;
            handler.onOpen(this);
            return 1;
        }
        // Read first, so that replies sent before the close are still delivered.
        boolean closedByLane = channel.isClosedByLane();
        int work = deliverReplies();
        if (closedByLane) {
            close();
        } else if (hasBacklog()) {
            flush();
            if (!hasBacklog()) {
                handler.onWritable(this);
                work++;
            }
        }
        return work;
    }

    private int deliverReplies() {
        int count = 0;
        while (reading && !closed) {
            LocalMessage reply = channel.pollReply();
            if (reply == null) {
                break;
            }
            deliver(reply);
            count++;
        }
        if (count > 0 && !closed) {
            handler.onReadComplete(this);
        }
        return count;
    }

    private void deliver(LocalMessage reply) {
        try {
            handler.onFrame(this, reply.frame());
        } finally {
            reply.release();
        }
    }

    /** Has the lane unpark the caller for a reply. Returns null if another thread is waiting. Thread-safe. */
    public @Nullable AwaitedReply await(long correlationId) {
        AwaitedReply wait = new AwaitedReply(channel, correlationId);
        return channel.awaited.compareAndSet(null, wait) ? wait : null;
    }

    /** Calls the handler for this reply only, and returns false if it is not the next one. */
    public boolean poll(AwaitedReply wait) {
        LocalMessage reply = reading && !closed ? channel.pollReply(wait) : null;
        if (reply != null) {
            deliver(reply);
        }
        return reply != null;
    }

    /** Returns the size of the requests that the lane has not handled yet. */
    public long unhandledBytes() {
        return backlogBytes + channel.publishedBytes();
    }

    public boolean hasBacklog() {
        return !backlog.isEmpty();
    }

    public boolean isClosed() {
        return closed;
    }

    void notifyClosed() {
        handler.onClosed(this, null);
    }

    @Override
    public boolean isOpen() {
        return opened && !closed;
    }

    @Override
    public boolean isWritable() {
        return isOpen() && backlog.isEmpty();
    }

    @Override
    public void setReading(boolean on) {
        reading = on;
        channel.wakeClient();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            channel.closeByClient();
            backlog.forEach(LocalMessage::release);
            backlog.clear();
            backlogBytes = 0;
            if (lane != null) {
                lane.wakeUp();
            }
        }
    }
}
