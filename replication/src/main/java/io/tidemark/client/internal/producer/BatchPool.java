package io.tidemark.client.internal.producer;

import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.metrics.internal.Counter;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.transport.HostMemory;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * A producer's bounded pool of batches in the capacities of {@link BatchSizes}. A batch counts with its capacity, and
 * one that exceeds the whole pool is used alone. Thread-safe.
 *
 * <p>Threads get new batches in arrival order, and only the first is woken. The monitor is not taken per record. The
 * pool also stops growing when the JVM is short of direct memory, and shrinks when it is not used.
 */
final class BatchPool {
    /** A limit on callbacks is spread over at least this much memory, so that it does not bind a small buffer. */
    private static final long CALLBACK_SPREAD_BYTES = 32L << 20;

    private static final long TRIM_NS = 5_000_000_000L;

    private final BatchSizes sizes;
    private final long capacityBytes;
    private final List<SafeDeque<ProducerBatch>> free;
    private final ArrayDeque<Thread> waiters = new SafeDeque<>();
    private final HostMemory host;
    private final double callbacksPerByte;
    private final Counter usedBytes = new Counter();
    private volatile boolean hasWaiters;
    private volatile boolean limitedByHost;
    /** Half of the memory that the pool can get. */
    private volatile long lowAboveBytes;

    private boolean closed;
    private long freeBytes;
    private long peakBytes;
    private long trimmedAtNs;

    BatchPool(BatchSizes sizes, HostMemory host) {
        this.sizes = sizes;
        this.host = host;
        this.capacityBytes = sizes.bufferBytes();
        this.lowAboveBytes = capacityBytes / 2;
        this.free = Stream.generate(() -> new SafeDeque<ProducerBatch>())
                .limit(sizes.count())
                .toList();
        this.callbacksPerByte = (double) host.callbacksMax() / Math.max(CALLBACK_SPREAD_BYTES, capacityBytes);
    }

    BatchSizes sizes() {
        return sizes;
    }

    /** Returns a batch, or null if the pool is exhausted or closed, or another thread has waited longer. */
    @Nullable
    synchronized ProducerBatch tryAcquire(int capacity) {
        return hasWaiters && waiters.peekFirst() != Thread.currentThread() ? null : acquire(capacity, 0);
    }

    /**
     * Moves an open batch into a larger one and recycles it. Returns null, and changes nothing, if there is no memory.
     * It may overtake waiting threads, because the growth of open batches is limited.
     */
    @Nullable
    ProducerBatch tryGrow(ProducerBatch open, int capacity) {
        final ProducerBatch larger = acquire(capacity, weight(open.capacity()));
        if (larger != null) {
            ProducerBatch unused = larger;
            try {
                larger.continueFrom(open);
                unused = open;
            } finally {
                recycle(unused);
            }
        }
        return larger;
    }

    private synchronized @Nullable ProducerBatch acquire(int capacity, long replacedBytes) {
        final long otherBytes = usedBytes.get() - replacedBytes;
        final long spareBytes = capacityBytes - otherBytes - weight(capacity);
        if (closed || spareBytes < 0) {
            limitedByHost = false;
            return null;
        }
        final int index = sizes.indexOf(capacity);
        ProducerBatch batch = index < 0 ? null : free.get(index).pollFirst();
        if (batch != null) {
            freeBytes -= capacity;
        } else if (makeRoom(capacity, otherBytes, spareBytes)) {
            batch = new ProducerBatch(capacity, (int) Math.max(1, callbacksPerByte * capacity), this);
        } else {
            return null;
        }
        usedBytes.add(weight(capacity));
        peakBytes = Math.max(peakBytes, usedBytes.get());
        return batch;
    }

    /** Frees batches of other sizes as needed, and returns whether a new one may be allocated. */
    private boolean makeRoom(int capacity, long otherBytes, long spareBytes) {
        limitedByHost = !host.mayAllocate(otherBytes, capacity);
        if (limitedByHost && freeBytes < capacity) {
            lowAboveBytes = otherBytes / 2;
            return false;
        }
        freeAbove(limitedByHost ? Math.min(spareBytes, freeBytes - capacity) : spareBytes);
        return true;
    }

    /** Frees the largest first, which takes the fewest calls to the allocator. */
    private void freeAbove(long bytes) {
        for (int i = free.size() - 1; i >= 0 && freeBytes > bytes; i--) {
            while (freeBytes > bytes && !free.get(i).isEmpty()) {
                final ProducerBatch batch = free.get(i).removeLast();
                freeBytes -= batch.capacity();
                batch.free();
            }
        }
    }

    /** Every few seconds, frees the batches that were not needed meanwhile. Client thread only. */
    void trim(long nowNs) {
        if (Math.abs(nowNs - trimmedAtNs) >= TRIM_NS) {
            trimmedAtNs = nowNs;
            synchronized (this) {
                freeAbove(Math.max(sizes.batchBytes(), 2 * peakBytes - usedBytes.get()));
                peakBytes = usedBytes.get();
                lowAboveBytes = capacityBytes / 2;
            }
        }
    }

    /** Returns the setting that keeps a send waiting. */
    String limitName() {
        return limitedByHost ? "-XX:MaxDirectMemorySize, because the JVM is short of direct memory" : "bufferBytes";
    }

    void addMetrics(SnapshotBuilder snapshot) {
        snapshot.add(MetricName.PRODUCER_BUFFER_USED_BYTES, usedBytes());
        snapshot.add(MetricName.PRODUCER_BUFFER_CAPACITY_BYTES, sizes().bufferBytes());
    }

    long usedBytes() {
        return Math.min(capacityBytes, usedBytes.get());
    }

    /** Whether more than half of the memory is in use. */
    boolean isLow() {
        return usedBytes.get() > lowAboveBytes;
    }

    private long weight(int capacity) {
        return Math.min(capacityBytes, capacity);
    }

    /**
     * Waits until it is worth trying again to get memory. Returns false on timeout. {@link #stopWaiting} must follow.
     *
     * @param onWaiting runs once {@link #hasWaiters} is true
     */
    boolean await(Runnable onWaiting, NanoClock clock, long deadlineNs) throws InterruptedException {
        final boolean mayPark = joinWaiters();
        onWaiting.run();
        final long leftNs = Deadlines.left(clock.nanoTime(), deadlineNs);
        if (mayPark) {
            LockSupport.parkNanos(this, leftNs);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
        return leftNs > 0;
    }

    /** Returns whether the caller was a waiter during its last attempt, and so has missed no wake-up. */
    private synchronized boolean joinWaiters() {
        if (waiters.contains(Thread.currentThread())) {
            return !closed;
        }
        waiters.addLast(Thread.currentThread());
        hasWaiters = true;
        return false;
    }

    /** Ends the caller's wait, if it has one. */
    void stopWaiting() {
        if (hasWaiters) {
            synchronized (this) {
                final boolean wasFirst = waiters.peekFirst() == Thread.currentThread();
                waiters.remove(Thread.currentThread());
                hasWaiters = !waiters.isEmpty();
                if (wasFirst && usedBytes.get() < capacityBytes) {
                    LockSupport.unpark(waiters.peekFirst());
                }
            }
        }
    }

    /** Returns whether a thread seems to be waiting for memory, in which case batches should not linger. */
    boolean hasWaiters() {
        return hasWaiters;
    }

    synchronized void recycle(ProducerBatch batch) {
        usedBytes.add(-weight(batch.capacity()));
        LockSupport.unpark(waiters.peekFirst());
        final int index = sizes.indexOf(batch.capacity());
        if (closed || index < 0) {
            batch.free();
        } else {
            try {
                free.get(index).addFirst(batch);
                freeBytes += batch.capacity();
            } catch (OutOfMemoryError e) {
                batch.free();
            }
            freeAbove(capacityBytes - usedBytes.get());
        }
    }

    /** Frees pooled batches and wakes the waiters. Batches released later are freed too. */
    synchronized void close() {
        closed = true;
        freeAbove(0);
        waiters.forEach(LockSupport::unpark);
    }
}
