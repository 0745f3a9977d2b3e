package io.tidemark.client.internal;

import io.tidemark.client.OffsetCallback;
import io.tidemark.log.BatchBuilder;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The records of one producer for one partition: those that application threads collect, and the window of batches that
 * are under way.
 *
 * <p><b>Threading:</b> appending is for any thread, under a lock; the window belongs to the
 * client's thread. A lock, because a record must be in its batch, and the batch's place in the order fixed, when a
 * send returns: a command per record to the client's thread would cost far more than the few dozen nanoseconds that
 * it is held. Nothing is called out of it.
 */
final class PartitionQueue {
    /** Batches of one partition under way at once; brokers remember as many of a producer. */
    static final int WINDOW_MAX = 5;

    private final String topic;
    private final int partition;
    private final BatchPool pool;
    private final long deliveryTimeoutNs;

    private final AppendLock lock = new AppendLock();
    private final ArrayDeque<ProducerBatch> ready = new ArrayDeque<>();
    private @Nullable ProducerBatch open;
    private long appendedCount;
    private boolean closed;

    /** Whether there is an open or ready batch. Written under the lock, so that the sender can look without it. */
    private volatile boolean hasBatches;

    private volatile boolean windowFull;
    private @Nullable PartitionQueue nextListed;

    /** Set while the queue is in, or on its way to, the sender's list. */
    private final AtomicBoolean listed = new AtomicBoolean();

    // The client's thread only, but for completedCount, which it publishes.
    private final ArrayDeque<ProducerBatch> window = new ArrayDeque<>(WINDOW_MAX);
    private final LeaderRoute route = LeaderRoute.forWrites();
    private long sequenceTerm = -1;
    private int nextSequence;
    private volatile long completedCount;

    /**
     * An empty queue.
     *
     * @param topic name
     * @param partition from 0
     * @param pool memory of the producer
     * @param deliveryTimeoutNs time from a record until it fails
     */
    PartitionQueue(String topic, int partition, BatchPool pool, long deliveryTimeoutNs) {
        this.topic = topic;
        this.partition = partition;
        this.pool = pool;
        this.deliveryTimeoutNs = deliveryTimeoutNs;
    }

    /**
     * Name of the topic.
     *
     * @return the name
     */
    String topic() {
        return topic;
    }

    /**
     * Partition of the topic.
     *
     * @return from 0
     */
    int partition() {
        return partition;
    }

    /**
     * Locks the queue and finds room for one record. Any thread.
     *
     * @param contentBytes size of key, value and headers; the record fits into an empty batch
     * @param clock read only when a batch is begun
     * @return the builder to append the record to, after which {@link #endAppend} must be called in any case; null,
     *     with the queue unlocked, if there is no memory or the queue is closed
     */
    @Nullable
    BatchBuilder beginAppend(int contentBytes, NanoClock clock) {
        BatchBuilder builder = null;
        lock.lock();
        try {
            if (closed) {
                return null;
            }
            ProducerBatch batch = open;
            if (batch == null || !batch.hasRoomFor(contentBytes)) {
                batch = openNext(clock.nanoTime());
            }
            builder = batch == null ? null : batch.beginAppend();
            return builder;
        } finally {
            if (builder == null) {
                lock.unlock();
            }
        }
    }

    private @Nullable ProducerBatch openNext(long nowNs) {
        if (open != null) {
            ready.addLast(open);
            open = null;
        }
        final ProducerBatch batch = pool.tryAcquire();
        if (batch != null) {
            batch.begin(nowNs, Deadlines.after(nowNs, deliveryTimeoutNs));
            open = batch;
        }
        return batch;
    }

    /**
     * Unlocks the queue after {@link #beginAppend}.
     *
     * @param callback of the record; dropped if no record was appended
     * @return whether the record is the first of its batch, which the sender must be told of
     */
    boolean endAppend(OffsetCallback callback) {
        try {
            final ProducerBatch batch = Objects.requireNonNull(open);
            if (batch.endAppend(callback)) {
                appendedCount++;
                if (batch.recordCount() == 1) {
                    hasBatches = true;
                    return true;
                }
            } else if (batch.recordCount() == 0) {
                open = null;
                pool.giveBack(batch);
            }
            return false;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the sender takes no batch until it has completed one, so that waking it is useless. Any thread. */
    boolean isWindowFull() {
        return windowFull;
    }

    /**
     * Takes the next batch to be sent, for the window.
     *
     * @param createdUntilNs a batch that is not full is taken if its first record came at or before this moment
     * @return null if none is due
     */
    @Nullable
    ProducerBatch take(long createdUntilNs) {
        if (!hasBatches) {
            return null;
        }
        lock.lock();
        try {
            final boolean due = !ready.isEmpty() || (open != null && createdUntilNs - open.createdNs() >= 0);
            return due ? takeFirst() : null;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Takes the next batch, for the window, if its time is over.
     *
     * @param nowNs now
     * @param all whether the time does not matter, since nothing can be sent any more
     * @return null if there is none
     */
    @Nullable
    ProducerBatch takeExpired(long nowNs, boolean all) {
        lock.lock();
        try {
            final ProducerBatch first = ready.isEmpty() ? open : ready.peekFirst();
            return first != null && (all || Deadlines.passed(nowNs, first.deadlineNs())) ? takeFirst() : null;
        } finally {
            lock.unlock();
        }
    }

    private @Nullable ProducerBatch takeFirst() {
        ProducerBatch first = ready.pollFirst();
        if (first == null) {
            first = open;
            open = null;
        }
        hasBatches = open != null || !ready.isEmpty();
        windowFull = window.size() + 1 >= WINDOW_MAX;
        return first;
    }

    /** Refuses further records. */
    void close() {
        lock.lock();
        try {
            closed = true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Records appended so far. Any thread.
     *
     * @return count
     */
    long appendedCount() {
        lock.lock();
        try {
            return appendedCount;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Records completed so far. Any thread.
     *
     * @return count
     */
    long completedCount() {
        return completedCount;
    }

    /**
     * Claims the right to put the queue into the sender's list. Any thread.
     *
     * @return true for one caller until {@link #unlist}
     */
    boolean list() {
        return !listed.get() && listed.compareAndSet(false, true);
    }

    /**
     * Leaves the sender's list if there is nothing to do.
     *
     * @return false if the queue must stay
     */
    boolean unlist() {
        if (!window.isEmpty() || hasBatches) {
            return false;
        }
        listed.set(false);
        // A record that came before the flag was cleared found it set and told nobody.
        return !hasBatches || !listed.compareAndSet(false, true);
    }

    /** The link of the sender's stack of newly listed queues. Written by the thread that won {@link #list}. */
    @Nullable
    PartitionQueue nextListed() {
        return nextListed;
    }

    void nextListed(@Nullable PartitionQueue next) {
        nextListed = next;
    }

    /**
     * When the batch that is being filled was begun.
     *
     * @param otherwise returned if there is none, or a full one waits before it
     * @return by the client's clock
     */
    long openSinceNs(long otherwise) {
        lock.lock();
        try {
            final ProducerBatch batch = open;
            return batch != null && ready.isEmpty() ? batch.createdNs() : otherwise;
        } finally {
            lock.unlock();
        }
    }

    /**
     * The batches under way, in the order of sending. The client's thread only.
     *
     * @return at most {@link #WINDOW_MAX}
     */
    ArrayDeque<ProducerBatch> window() {
        return window;
    }

    /**
     * Where the partition's leader is. The client's thread only.
     *
     * @return a cache
     */
    LeaderRoute route() {
        return route;
    }

    /**
     * Takes sequence numbers for a batch. The client's thread only.
     *
     * @param term of the producer's identity; in a new one the numbers start at 0, also in queues that were idle
     * @param recordCount numbers to take
     * @return the first of them; after 2147483647 comes 0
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

    /**
     * Counts records as completed. The client's thread only.
     *
     * @param count of them
     */
    void completed(int count) {
        final long before = completedCount;
        completedCount = before + count;
        windowFull = false;
    }
}
