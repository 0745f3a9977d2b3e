package io.tidemark.transport.local;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The state that the two ends of an in-process connection share. Thread-safe and lock-free. */
final class LocalChannel {
    /** Request bytes in the ring above which the client holds further requests back. */
    static final int PUBLISHED_BYTES_MAX = 2 * 1024 * 1024;

    /** Covers the requests in the ring, and as many again for differences in size. */
    private static final int OWN_POOL_BYTES = 2 * PUBLISHED_BYTES_MAX;

    /** The failed allocation that made either end close, which the lane reports. */
    volatile @Nullable OutOfMemoryError failure;

    final AtomicReference<@Nullable AwaitedReply> awaited = new AtomicReference<>();

    private final Runnable wakeClient;
    private final String peer;
    private final boolean ownsPools;
    private final @Nullable String principal;
    private final MessagePool requestPool;
    private final MessagePool replyPool;

    /** Bounded by the requests in flight: the thread that sends requests also drains this queue. */
    private final Queue<LocalMessage> replies = new ConcurrentLinkedQueue<>();

    private final AtomicInteger publishedBytes = new AtomicInteger();
    private volatile boolean paused;
    private volatile boolean closedByClient;
    private volatile boolean closedByLane;

    /** Without a connector, whose pools it would share, the channel has its own. */
    LocalChannel(Runnable wakeClient, @Nullable String principal, String peer, @Nullable LocalConnector connector) {
        this.wakeClient = wakeClient;
        this.peer = peer;
        this.ownsPools = connector == null;
        this.requestPool = connector == null ? MessagePool.ofRequests(OWN_POOL_BYTES) : connector.requestPool;
        this.replyPool = connector == null ? MessagePool.ofReplies() : connector.replyPool;
        this.principal = principal;
    }

    @Nullable
    String principal() {
        return principal;
    }

    String peer() {
        return peer;
    }

    int publishedBytes() {
        return publishedBytes.get();
    }

    LocalMessage newRequest() {
        return requestPool.take(this);
    }

    LocalMessage newReply() {
        return replyPool.take(this);
    }

    /** Publishes a request, unless the lane applies back pressure. */
    boolean offerRequest(LocalLane lane, LocalMessage request) {
        if (paused || publishedBytes.get() >= PUBLISHED_BYTES_MAX) {
            return false;
        }
        int size = request.size();
        publishedBytes.addAndGet(size);
        if (lane.offer(request)) {
            return true;
        }
        publishedBytes.addAndGet(-size);
        return false;
    }

    void onRequestHandled(LocalMessage request) {
        publishedBytes.addAndGet(-request.size());
        request.release();
    }

    /** Returns true if a thread awaited the reply, so that the client need not be woken for it. */
    boolean addReply(LocalMessage reply) {
        AwaitedReply wait = awaited.get();
        // First, because the client owns the reply once it is queued.
        boolean isAwaited = wait != null && wait.is(reply);
        replies.add(reply);
        if (closedByClient) {
            // The client may have drained the queue for the last time, and a reply can hold a lease.
            discardReplies();
        }
        if (wait != null && isAwaited && awaited.compareAndSet(wait, null)) {
            LockSupport.unpark(wait.thread);
            return true;
        }
        return false;
    }

    /** Removes the next reply if it is the awaited one. Only for the client's end. */
    @Nullable
    LocalMessage pollReply(AwaitedReply wait) {
        LocalMessage next = replies.peek();
        return next != null && wait.is(next) ? replies.poll() : null;
    }

    @Nullable
    LocalMessage pollReply() {
        return replies.poll();
    }

    void setPaused(boolean value) {
        paused = value;
    }

    void wakeClient() {
        wakeClient.run();
    }

    void closeByClient() {
        closedByClient = true;
        discardReplies();
        if (ownsPools) {
            requestPool.clear();
            replyPool.clear();
        }
    }

    void closeByLane() {
        closedByLane = true;
        wakeClient();
    }

    boolean isClosed() {
        return closedByClient || closedByLane;
    }

    boolean isClosedByLane() {
        return closedByLane;
    }

    /** Whether the client has closed its end and the lane has handled every request published before that. */
    boolean isDrained() {
        return closedByClient && publishedBytes.get() == 0;
    }

    private void discardReplies() {
        for (LocalMessage reply = replies.poll(); reply != null; reply = replies.poll()) {
            reply.release();
        }
    }
}
