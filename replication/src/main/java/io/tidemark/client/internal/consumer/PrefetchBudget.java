package io.tidemark.client.internal.consumer;

import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.metrics.internal.Counter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Divides a client's {@code prefetchBytes} among its consumers. Client thread only, except where noted.
 *
 * <p>Consumers that hold or want data get equal shares. One whose poll found nothing may exceed its share by a single
 * reply. If even that does not fit, it queues, nothing else is admitted, and data of other consumers is evicted.
 */
final class PrefetchBudget {
    /**
     * An evicted chunk stays in memory until its handler returns. This multiple of the limit is set aside for such
     * chunks, so that handlers that block do not stop other consumers.
     */
    private static final int EVICTED_IN_USE_FACTOR = 6;

    private static final long SWEEP_NS = 1_000_000_000L;

    private final long limitBytes;
    private final ChunkBuffers buffers;
    private final List<PrefetchShare> shares = new ArrayList<>();
    private final ArrayDeque<PrefetchShare> queue = new SafeDeque<>();
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong evictedInUseBytes = new AtomicLong();
    private final AtomicLong decoderBytes = new AtomicLong();
    private final Counter discards = new Counter();
    private volatile boolean contended;
    private volatile int consumers;
    private long shareBytes;
    private long sweptAtNs;

    PrefetchBudget(long limitBytes) {
        this.limitBytes = limitBytes;
        this.shareBytes = limitBytes;
        this.buffers = new ChunkBuffers(limitBytes);
    }

    /** Thread-safe. */
    long limitBytes() {
        return limitBytes;
    }

    /** Counts chunks, and the reservations of reads in flight. Thread-safe. */
    AtomicLong usedBytes() {
        return usedBytes;
    }

    /** Thread-safe. */
    AtomicLong evictedInUseBytes() {
        return evictedInUseBytes;
    }

    /** Thread-safe. */
    ChunkBuffers buffers() {
        return buffers;
    }

    /** Counts the replies that must be fetched again. Any thread may read it. */
    Counter discards() {
        return discards;
    }

    /** Whether a consumer is queued. Thread-safe. */
    boolean isContended() {
        return contended;
    }

    /** Returns the limit divided by the number of open consumers. Thread-safe. */
    long bytesPerConsumer() {
        return limitBytes / Math.max(1, consumers);
    }

    long shareBytes() {
        return shareBytes;
    }

    void add(PrefetchShare share) {
        shares.add(share);
        consumers = shares.size();
    }

    void remove(PrefetchShare share) {
        dequeue(share);
        shares.remove(share);
        consumers = shares.size();
    }

    void tick(long nowNs) {
        int active = 0;
        for (int i = 0; i < shares.size(); i++) {
            active += shares.get(i).isActive() ? 1 : 0;
        }
        // One more share is kept free for the idle consumers, so that their records evict nothing.
        shareBytes = limitBytes / Math.max(1, Math.min(shares.size(), active + 1));
        if (Math.abs(nowNs - sweptAtNs) >= SWEEP_NS) {
            sweptAtNs = nowNs;
            buffers.clearIfIdle();
        }
    }

    /** Returns whether a consumer may prefetch this much more. */
    boolean hasRoom(PrefetchShare share, long bytes) {
        return queue.isEmpty() && share.usedBytes() + bytes <= shareBytes && fits(bytes);
    }

    /** Returns whether a consumer that holds nothing may have one reply of this size. Otherwise it stays queued. */
    boolean makeRoom(PrefetchShare share, long bytes, long nowNs) {
        if (!share.isQueued()) {
            queue.addLast(share);
            share.isQueued(true);
            contended = true;
        }
        if (queue.peekFirst() != share) {
            return false;
        }
        if (!fits(bytes)) {
            shares.forEach(other -> other.evictAbove(shareBytes, nowNs));
            for (int i = 0; i < shares.size() && !fits(bytes); i++) {
                shares.get(i).evictWhile(() -> !fits(bytes), nowNs);
            }
        }
        if (!fits(bytes)) {
            return false;
        }
        dequeue(share);
        return true;
    }

    void dequeue(PrefetchShare share) {
        if (share.isQueued()) {
            share.isQueued(false);
            queue.remove(share);
            contended = !queue.isEmpty();
        }
    }

    /** A reply above the limit fits if it is the only one. */
    private boolean fits(long bytes) {
        final long excess = evictedInUseBytes.get() - EVICTED_IN_USE_FACTOR * Math.max(limitBytes, 1 << 20);
        final long used = usedBytes.get() + Math.max(0, excess);
        return used == 0 || used + bytes <= limitBytes;
    }

    /** Returns whether a consumer may keep a decoder of this size between polls, and counts it if so. Thread-safe. */
    boolean tryKeepDecoder(long bytes) {
        final long before = decoderBytes.getAndAdd(bytes);
        if (before == 0 || before + bytes <= limitBytes) {
            return true;
        }
        releaseDecoder(bytes);
        return false;
    }

    /** Thread-safe. */
    void releaseDecoder(long bytes) {
        decoderBytes.addAndGet(-bytes);
    }
}
