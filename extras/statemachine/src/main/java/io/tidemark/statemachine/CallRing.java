package io.tidemark.statemachine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Calls by sequence, in a ring that never allocates. Adding and counting need the owner's lock. Any thread may find and
 * remove a call without it, so the apply thread never waits for a caller.
 */
final class CallRing<T> {
    private final AtomicReferenceArray<@Nullable T> calls;
    private final int[] sizes;
    private final int mask;
    private long first;
    private long next;
    private long bytes;

    /** The capacity is a power of two. */
    CallRing(int capacity) {
        this.calls = new AtomicReferenceArray<>(capacity);
        this.sizes = new int[capacity];
        this.mask = capacity - 1;
    }

    /** Returns the calls from the oldest on, including removed ones behind it, and updates the other counts. */
    int size() {
        while (first < next && calls.get(slotOf(first)) == null) {
            bytes -= sizes[slotOf(first++)];
        }
        return (int) (next - first);
    }

    long bytes() {
        return bytes;
    }

    long firstSequence() {
        return first;
    }

    long nextSequence() {
        return next;
    }

    void add(T call, int size) {
        final int slot = slotOf(next);
        calls.setRelease(slot, call);
        sizes[slot] = size;
        bytes += size;
        next++;
    }

    /** Returns the call with a sequence, another one that shares its slot, or null. */
    @Nullable
    T at(long sequence) {
        return calls.get(slotOf(sequence));
    }

    /** Returns false if another thread has removed the call. */
    boolean remove(long sequence, T call) {
        return calls.compareAndSet(slotOf(sequence), call, null);
    }

    /** Returns the calls in order. Without the lock, the list may be stale. */
    List<T> toList() {
        final List<T> all = new ArrayList<>();
        final long end = next;
        for (long sequence = Math.max(first, end - sizes.length); sequence < end; sequence++) {
            final T call = at(sequence);
            if (call != null) {
                all.add(call);
            }
        }
        return all;
    }

    private int slotOf(long sequence) {
        return (int) sequence & mask;
    }
}
