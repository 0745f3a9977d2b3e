package io.tidemark.transport.local;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.concurrent.ManyToManyConcurrentArrayQueue;
import org.jspecify.annotations.Nullable;

/** The state that the two ends of an in-process connection share. Thread-safe and lock-free. */
final class LocalChannel {
    /** Request bytes in the ring above which the client holds further requests back. */
    static final int PUBLISHED_BYTES_MAX = 2 * 1024 * 1024;

    private static final int POOL_SIZE = 64;

    private final Runnable wakeClient;
    private final String peer;
    private final boolean ownsRequestPool;
    private final @Nullable String principal;
    private final Queue<LocalMessage> requestPool;
    private final Queue<LocalMessage> replyPool = new ManyToManyConcurrentArrayQueue<>(POOL_SIZE);

    /** Bounded by the requests in flight: the thread that sends requests also drains this queue. */
    private final Queue<LocalMessage> replies = new ConcurrentLinkedQueue<>();

    private final AtomicInteger publishedBytes = new AtomicInteger();
    private volatile boolean paused;
    private volatile boolean closedByClient;
    private volatile boolean closedByLane;

    LocalChannel(
            Runnable wakeClient,
            @Nullable String principal,
            String peer,
            @Nullable Queue<LocalMessage> sharedRequestPool) {
        this.wakeClient = wakeClient;
        this.peer = peer;
        this.ownsRequestPool = sharedRequestPool == null;
        this.requestPool =
                sharedRequestPool == null ? new ManyToManyConcurrentArrayQueue<>(POOL_SIZE) : sharedRequestPool;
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
        return take(requestPool);
    }

    LocalMessage newReply() {
        return take(replyPool);
    }

    private LocalMessage take(Queue<LocalMessage> pool) {
        LocalMessage pooled = pool.poll();
        return pooled != null ? pooled.reuseOn(this) : new LocalMessage(this, pool);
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

    void addReply(LocalMessage reply) {
        replies.add(reply);
        if (closedByClient) {
            // The client may have drained the queue for the last time, and a reply can hold a lease.
            discardReplies();
        }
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
        if (ownsRequestPool) {
            free(requestPool);
        }
        free(replyPool);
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

    static void free(Queue<LocalMessage> pool) {
        for (LocalMessage message = pool.poll(); message != null; message = pool.poll()) {
            message.free();
        }
    }
}
