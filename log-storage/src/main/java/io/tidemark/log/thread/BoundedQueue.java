package io.tidemark.log.thread;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue on an array, for any number of producers and consumers. It never blocks or allocates. An element hides
 * those behind it until its {@link #offer} completes, so a producer wakes the consumer afterwards.
 *
 * <p>Source: Dmitry Vyukov's bounded MPMC queue.
 */
public final class BoundedQueue<E> {
    private final @Nullable Object[] elements;
    /**
     * For each slot, the first position of the lap in which it is used next, plus one while it holds an element. The
     * release store of a stamp hands the slot to the thread that reads the stamp. Positions and stamps may overflow.
     */
    private final AtomicIntegerArray stamps;

    private final int mask;
    private final AtomicInteger head = new AtomicInteger();
    private final AtomicInteger tail = new AtomicInteger();

    /** Rounds the capacity up to a power of two, and to at least 2. */
    public BoundedQueue(int capacity) {
        mask = -1 >>> Integer.numberOfLeadingZeros(Math.max(capacity, 2) - 1);
        elements = new Object[mask + 1];
        stamps = new AtomicIntegerArray(mask + 1);
    }

    public int capacity() {
        return mask + 1;
    }

    /** Returns false if the queue is full. An element counts until its {@link #poll} completes. */
    public boolean offer(E element) {
        while (true) {
            final int position = tail.get();
            final int slot = position & mask;
            final int lap = position - slot;
            final int ahead = stamps.get(slot) - lap;
            if (ahead < 0) {
                return false;
            }
            if (ahead == 0 && tail.compareAndSet(position, position + 1)) {
                elements[slot] = element;
                stamps.setRelease(slot, lap + 1);
                return true;
            }
        }
    }

    /** Returns null if the queue is empty. */
    @SuppressWarnings("unchecked")
    public @Nullable E poll() {
        while (true) {
            final int position = head.get();
            final int slot = position & mask;
            final int lap = position - slot;
            final int ahead = stamps.get(slot) - (lap + 1);
            if (ahead < 0) {
                return null;
            }
            if (ahead == 0 && head.compareAndSet(position, position + 1)) {
                final E element = (E) elements[slot];
                elements[slot] = null;
                stamps.setRelease(slot, lap + capacity());
                return element;
            }
        }
    }
}
