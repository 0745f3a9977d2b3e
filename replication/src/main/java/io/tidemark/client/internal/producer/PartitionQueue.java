package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.LeaderRoute;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.thread.Headroom;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * One producer's batches for one partition: those being filled or queued, and the window of batches in flight.
 *
 * <p>Any thread may append, under a lock; the client thread owns the window. A record's order must be fixed when its
 * send returns, and a command per record would cost far more than the few dozen nanoseconds for which the lock is held.
 * No callback runs under the lock.
 *
 * <p>A batch starts in a small buffer and moves to larger ones as it fills, so that many partitions share the pool.
 */
final class PartitionQueue {
    /** The maximum batches in flight per partition. Brokers track the same number per producer. */
    static final int WINDOW_MAX = 5;

    /** The number of full batches waiting to be sent at which batches may grow, although the window has room. */
    private static final int BACKLOG_MIN = 2;

    private final String topic;
    private final int partition;
    private final BatchPool pool;
    private final TopicBacklog backlog;
    private final long deliveryTimeoutNs;
    private final AtomicLong heldBytes = new AtomicLong();

    final AppendLock lock = new AppendLock();
    private final ReentrantLock turn = new ReentrantLock(true);
    private final AtomicInteger waiters = new AtomicInteger();
    private final ArrayDeque<ProducerBatch> ready = new SafeDeque<>();
    private @Nullable ProducerBatch open;
    /** Whether the open batch has passed the ordinary size, so that it need not wait for more records. */
    private boolean isOpenFull;

    private int previousBytes;
    /** Whether the open batch was begun for the record that is being appended. */
    private boolean isOpenNew;
    /** The records of all batches before the open one. */
    private long closedCount;

    private boolean closed;

    /** Whether there is an open or ready batch. Written under the lock; the sender reads it without locking. */
    private volatile boolean hasBatches;

    /** Like {@link #hasBatches}, for a batch that is ready or full. */
    private volatile boolean hasFullBatch;

    private volatile boolean areLimitsKnown;
    private volatile boolean windowFull;
    private volatile boolean waitsAtPool;

    /** The link of the sender's stack of newly listed queues. Written by the thread that won {@link #list}. */
    @Nullable
    PartitionQueue nextListed;

    /** Set while the queue is in, or on its way to, the sender's list. */
    private final AtomicBoolean listed = new AtomicBoolean();

    // Client thread only, except that other threads read completedCount.
    private final ArrayDeque<BatchDelivery> window = new ArrayDeque<>(WINDOW_MAX);
    private final LeaderRoute route = LeaderRoute.forWrites();
    private long sequenceTerm = -1;
    private int nextSequence;
    private volatile long completedCount;

    /** The {@link Metadata#mark} from when the queue last became active. */
    long metadataMark;

    PartitionQueue(String topic, int partition, BatchPool pool, TopicBacklog backlog, long deliveryTimeoutNs) {
        this.topic = topic;
        this.partition = partition;
        this.pool = pool;
        this.backlog = backlog;
        this.deliveryTimeoutNs = deliveryTimeoutNs;
    }

    String topic() {
        return topic;
    }

    int partition() {
        return partition;
    }

    int topicBytesMax() {
        return backlog.batchBytesMax;
    }

    /**
     * Finds room for one record. The caller holds the lock.
     *
     * @param contentBytes size of key, value and headers
     * @param callback of the record; dropped if no record is appended
     * @param clock read only when a batch is begun
     * @return the builder to append the record to, after which {@link #endAppend} must be called in any case; null
     *     if there is no memory or the queue is closed
     */
    @Nullable
    BatchBuilder beginAppend(int contentBytes, OffsetCallback callback, boolean hasKey, NanoClock clock) {
        if (closed) {
            return null;
        }
        ProducerBatch batch = open;
        if (batch == null || !batch.hasRoomFor(contentBytes)) {
            batch = makeRoom(contentBytes, clock);
        }
        return batch == null ? null : batch.beginAppend(callback, hasKey);
    }

    /** Enlarges the open batch, or else begins the next. Returns null if there is no memory. */
    private @Nullable ProducerBatch makeRoom(int contentBytes, NanoClock clock) {
        // Also for the rest of this send, which must hand a new batch to the sender.
        Headroom.requireStack();
        final int ordinaryBytes = pool.sizes().fillBytes(topicBytesMax(), 1);
        final int bytesMax = pool.sizes().fillBytes(topicBytesMax(), growth());
        int bytes = open == null ? Integer.MAX_VALUE : open.bytesNeededFor(contentBytes);
        final ProducerBatch batch;
        if (open != null && bytes <= bytesMax) {
            batch = bytes <= open.capacity() ? open : grow(open, pool.sizes().capacityFor(bytes, bytesMax));
        } else {
            bytes = ProducerBatch.HEADER_BYTES + (int) BatchBuilder.sizeBound(0, contentBytes);
            batch = openNext(bytes, bytesMax, clock.nanoTime());
        }
        if (batch != null) {
            open = batch;
            isOpenFull |= bytes > ordinaryBytes;
            batch.fillTo(Math.min(batch.capacity(), isOpenFull ? bytesMax : ordinaryBytes));
        }
        hasFullBatch = isOpenFull || !ready.isEmpty();
        return batch;
    }

    /** Returns the multiple of the configured size that a batch may reach. */
    private int growth() {
        // Before the first acknowledgement, the leader's size limit may be unknown.
        if (completedCount == 0 || (!windowFull && ready.size() < BACKLOG_MIN)) {
            return 1;
        }
        final int shared = areLimitsKnown ? BatchSizes.GROWTH_MAX / Math.max(1, backlog.busyPartitions()) : 1;
        return Math.max(BatchSizes.GROWTH, shared);
    }

    private @Nullable ProducerBatch grow(ProducerBatch batch, int capacity) {
        final ProducerBatch larger = pool.tryGrow(batch, capacity);
        if (larger != null) {
            hold(capacity - batch.capacity());
        }
        return larger;
    }

    private @Nullable ProducerBatch openNext(int bytes, int bytesMax, long nowNs) {
        if (open != null) {
            ready.addLast(open);
            hasFullBatch = true;
            closeOpen(open);
        }
        // A stream of large batches is not copied from buffer to buffer.
        final boolean isStream = previousBytes > pool.sizes().batchBytes() / 2 && heldBytes.get() > 0;
        final int expectedBytes = isStream ? Math.max(bytes, Math.min(previousBytes, bytesMax)) : bytes;
        final ProducerBatch batch = pool.tryAcquire(pool.sizes().capacityFor(expectedBytes, bytesMax));
        if (batch != null) {
            batch.begin(nowNs, Deadlines.after(nowNs, deliveryTimeoutNs));
            hold(batch.capacity());
            isOpenNew = true;
        }
        return batch;
    }

    private void closeOpen(ProducerBatch batch) {
        previousBytes = batch.length();
        closedCount += batch.recordCount();
        open = null;
        isOpenFull = false;
    }

    private void hold(int bytes) {
        final long before = heldBytes.getAndAdd(bytes);
        backlog.onChange(before, before + bytes);
    }

    /** Returns the capacity of the incomplete batches. Thread-safe. */
    long heldBytes() {
        return heldBytes.get();
    }

    /** Sets whether every replica has reported its size limit, so that a large batch survives a leader change. */
    void areLimitsKnown(boolean value) {
        areLimitsKnown = value;
    }

    /** Notes that the application chose the timestamp of the record that is being appended. */
    void onOwnTimestamp(long timestamp) {
        Objects.requireNonNull(open).onOwnTimestamp(timestamp);
    }

    /**
     * Follows {@link #beginAppend} under the same lock. If this throws for lack of stack, the queue is consistent.
     *
     * @return whether the record is the first of its batch, which the sender must be told of
     */
    boolean endAppend() {
        return isOpenNew && keepIfUsed(Objects.requireNonNull(open));
    }

    private boolean keepIfUsed(ProducerBatch batch) {
        isOpenNew = false;
        if (batch.recordCount() > 0) {
            hasBatches = true;
            return true;
        }
        closeOpen(batch);
        hasFullBatch = !ready.isEmpty();
        hold(-batch.capacity());
        pool.recycle(batch);
        return false;
    }

    /** The lock that orders the threads that wait for memory. Thread-safe. */
    ReentrantLock turn() {
        return turn;
    }

    /** While threads wait, the open batch is not sent: they fill it, instead of waiting for one each. Thread-safe. */
    void addWaiter() {
        waiters.incrementAndGet();
    }

    /** Returns whether this was the last waiter, so that the sender must be woken. Thread-safe. */
    boolean removeWaiter() {
        return waiters.decrementAndGet() == 0;
    }

    /** Set while the first waiter needs a new batch, which the open one must not keep from it. Thread-safe. */
    void waitsAtPool(boolean value) {
        waitsAtPool = value;
    }

    private boolean isBeingFilled() {
        return waiters.get() > 0 && !waitsAtPool && !closed;
    }

    /** Whether the sender takes no batch until it has completed one, so that waking it is useless. Thread-safe. */
    boolean isWindowFull() {
        return windowFull;
    }

    /** Removes the next batch if it is full; otherwise returns null. */
    @Nullable
    BatchDelivery takeFull() {
        if (!hasFullBatch) {
            return null;
        }
        lock.lock();
        try {
            return hasFullBatch ? takeFirst() : null;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Removes the next batch to send, or returns null if none is due.
     *
     * @param createdUntilNs a partial batch is due if it was created at or before this time
     */
    @Nullable
    BatchDelivery take(long createdUntilNs) {
        if (!hasBatches) {
            return null;
        }
        lock.lock();
        try {
            final boolean due =
                    hasFullBatch || (open != null && createdUntilNs - open.createdNs() >= 0 && !isBeingFilled());
            return due ? takeFirst() : null;
        } finally {
            lock.unlock();
        }
    }

    /** Removes the next batch if it has expired or {@code all} is set; otherwise returns null. */
    @Nullable
    BatchDelivery takeExpired(long nowNs, boolean all) {
        lock.lock();
        try {
            final ProducerBatch first = ready.isEmpty() ? open : ready.peekFirst();
            return first != null && (all || Deadlines.passed(nowNs, first.deadlineNs())) ? takeFirst() : null;
        } finally {
            lock.unlock();
        }
    }

    /** Moves batches into the window, due or not, to fail them. Client thread only. */
    void fillWindow(long nowNs) {
        while (window.size() < WINDOW_MAX) {
            final BatchDelivery next = takeExpired(nowNs, true);
            if (next == null) {
                return;
            }
            window.addLast(next);
        }
    }

    private @Nullable BatchDelivery takeFirst() {
        ProducerBatch first = ready.pollFirst();
        if (first == null && open != null) {
            first = open;
            closeOpen(first);
        }
        hasFullBatch = isOpenFull || !ready.isEmpty();
        hasBatches = open != null || !ready.isEmpty();
        windowFull = window.size() + 1 >= WINDOW_MAX;
        return first == null ? null : first.delivery;
    }

    /** Rejects further records. */
    void close() {
        lock.lock();
        try {
            closed = true;
        } finally {
            lock.unlock();
        }
    }

    /** Returns true only if every send that has returned is completed. Thread-safe, and takes no lock. */
    boolean isIdle() {
        // In this order: a queue is listed from before a batch is taken until that batch is completed.
        return !hasBatches && !listed.get();
    }

    /** Returns the number of records appended. Thread-safe. */
    long appendedCount() {
        lock.lock();
        try {
            return closedCount + (open == null ? 0 : open.recordCount());
        } finally {
            lock.unlock();
        }
    }

    /** Returns the number of records completed. Thread-safe. */
    long completedCount() {
        return completedCount;
    }

    /**
     * Claims the right to put the queue into the sender's list. Thread-safe.
     *
     * @return true for one caller until {@link #unlist}
     */
    boolean list() {
        return !listed.get() && listed.compareAndSet(false, true);
    }

    /** Leaves the sender's list if idle. Returns false if the queue must stay listed. */
    boolean unlist() {
        if (!window.isEmpty() || hasBatches) {
            return false;
        }
        listed.set(false);
        // An append just before the flag was cleared did not notify the sender.
        return !hasBatches || !listed.compareAndSet(false, true);
    }

    /**
     * Returns the creation time of the open batch, or {@code otherwise} if there is none, a full batch precedes it,
     * or waiting threads are filling it.
     */
    long openSinceNs(long otherwise) {
        lock.lock();
        try {
            final ProducerBatch batch = open;
            return batch != null && ready.isEmpty() && !isBeingFilled() ? batch.createdNs() : otherwise;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the batches in flight, in send order. Client thread only. */
    ArrayDeque<BatchDelivery> window() {
        return window;
    }

    /** Client thread only. */
    boolean hasBatchInFlight() {
        for (BatchDelivery batch : window) {
            if (batch.state() == BatchDelivery.State.IN_FLIGHT) {
                return true;
            }
        }
        return false;
    }

    /** Client thread only. */
    boolean hasUnknownOutcome() {
        for (BatchDelivery batch : window) {
            if (batch.isOutcomeUnknown()) {
                return true;
            }
        }
        return false;
    }

    /** Whether all batches before this one in the window are done. Client thread only. */
    boolean isFirstUnsettled(BatchDelivery batch) {
        for (BatchDelivery earlier : window) {
            if (earlier == batch || earlier.state() != BatchDelivery.State.DONE) {
                return earlier == batch;
            }
        }
        return true;
    }

    /** Invokes, in order, the callbacks of batches on their way to a confirmed leader. Client thread only. */
    void reportInFlight(ClientAgent agent) {
        for (BatchDelivery batch : window) {
            if (!route.isConfirmed() || batch.state() != BatchDelivery.State.IN_FLIGHT) {
                return;
            }
            batch.report(topic, partition, agent);
        }
    }

    /** Client thread only. */
    LeaderRoute route() {
        return route;
    }

    /**
     * Reserves sequence numbers and returns the first. They wrap to 0 after {@code Integer.MAX_VALUE}, and restart at 0
     * in each term of the producer identity, even for idle queues. Client thread only.
     */
    int takeSequences(long term, int recordCount) {
        if (term != sequenceTerm) {
            sequenceTerm = term;
            nextSequence = 0;
        }
        final int first = nextSequence;
        nextSequence = (first + recordCount) & Integer.MAX_VALUE;
        return first;
    }

    /** Counts a batch's records as completed, and gives up its memory. Client thread only. */
    void completed(BatchDelivery batch) {
        final long before = completedCount;
        hold(-batch.records.capacity());
        completedCount = before + batch.recordCount();
        windowFull = false;
        batch.records.release();
    }
}
