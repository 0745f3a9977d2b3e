package io.tidemark.client.internal.listener;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets one listener of a client run an attempt while no other handler runs, so that the end of the process can be
 * attributed to its record. Thread-safe.
 */
final class Isolation {
    private final AtomicReference<@Nullable Object> holder = new AtomicReference<>();
    private final LongPredicate isAnyWorking;

    Isolation(LongPredicate isAnyWorking) {
        this.isAnyWorking = isAnyWorking;
    }

    /** Keeps the listeners from beginning turns. Returns whether the caller may now begin its own. */
    boolean acquire(Object caller, long nowNs) {
        holder.compareAndSet(null, caller);
        return caller.equals(holder.get()) && !isAnyWorking.test(nowNs);
    }

    void release(Object caller) {
        holder.compareAndSet(caller, null);
    }

    boolean isHeld() {
        return holder.get() != null;
    }
}
