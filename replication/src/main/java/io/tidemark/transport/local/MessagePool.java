package io.tidemark.transport.local;

import io.tidemark.log.thread.BoundedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Idle messages, limited in number and in the bytes of their buffers. Thread-safe and lock-free. */
final class MessagePool {
    private static final int MESSAGES_MAX = 64;

    /** Larger batches are written through a file channel, which would copy a heap buffer again. */
    private static final int SMALL_BYTES_MAX = 4 * 1024;

    private static final int POOLED_BYTES_MAX = 512 * 1024;

    private final BoundedQueue<LocalMessage> idle = new BoundedQueue<>(MESSAGES_MAX);
    private final AtomicLong largeBytes = new AtomicLong();
    private final long largeBytesMax;

    private MessagePool(long largeBytesMax) {
        this.largeBytesMax = largeBytesMax;
    }

    /** Large requests are in direct memory, of which the pool keeps at most the given bytes. */
    static MessagePool ofRequests(long bytesMax) {
        return new MessagePool(Math.max(1, bytesMax));
    }

    /** Replies are on the heap, and only small ones are kept. */
    static MessagePool ofReplies() {
        return new MessagePool(0);
    }

    static boolean isSmall(int bytes) {
        return bytes <= SMALL_BYTES_MAX;
    }

    boolean usesDirectMemory() {
        return largeBytesMax > 0;
    }

    LocalMessage take(LocalChannel channel) {
        LocalMessage message = idle.poll();
        if (message == null) {
            return new LocalMessage(channel, this);
        }
        count(message.capacity(), -1);
        return message.reuseOn(channel);
    }

    /** Returns false if the caller must free the message. */
    boolean offer(LocalMessage message) {
        int bytes = message.capacity();
        if (bytes > POOLED_BYTES_MAX) {
            return false;
        }
        if (count(bytes, 1) <= largeBytesMax && idle.offer(message)) {
            return true;
        }
        count(bytes, -1);
        return false;
    }

    private long count(int bytes, int sign) {
        return isSmall(bytes) ? 0 : largeBytes.addAndGet((long) sign * bytes);
    }

    /** Frees the idle messages. The pool stays usable. */
    void clear() {
        for (LocalMessage message = idle.poll(); message != null; message = idle.poll()) {
            count(message.capacity(), -1);
            message.free();
        }
    }
}
