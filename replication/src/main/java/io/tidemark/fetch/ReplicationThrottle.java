package io.tidemark.fetch;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the rate at which a broker sends records to replicas that are being added. The conductor sets the rate, and
 * all lanes share it without locks.
 *
 * <p>A fetch session sends a chunk, reserves the time that it takes at this rate after all earlier reservations, and
 * waits until its own has ended. Sessions therefore take turns, and a batch of any size makes progress.
 */
public final class ReplicationThrottle {
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final long SECOND_NS = 1_000_000_000L;
    private static final int CHUNKS_PER_SECOND = 10;

    private final long configured;
    private volatile Schedule schedule;

    public ReplicationThrottle(long bytesPerSecond) {
        configured = bytesPerSecond;
        schedule = new Schedule(bytesPerSecond);
    }

    /** Sets the cluster's rate, or restores the broker's if it is empty. Returns whether the rate changed. */
    public boolean override(OptionalLong bytesPerSecond) {
        long rate = bytesPerSecond.orElse(configured);
        if (rate == bytesPerSecond()) {
            return false;
        }
        schedule = new Schedule(rate);
        return true;
    }

    public long bytesPerSecond() {
        return schedule.bytesPerSecond;
    }

    /** Returns the time until the last reservation ends, or 0. */
    public long waitNs(long nowNs) {
        return Math.max(nowNs, schedule.endNs.get()) - nowNs;
    }

    boolean isLimited() {
        return bytesPerSecond() != UNLIMITED;
    }

    Schedule schedule() {
        return schedule;
    }

    /** The reservations at one rate. A new rate discards them. */
    static final class Schedule {
        private final long bytesPerSecond;
        private final AtomicLong endNs = new AtomicLong(Long.MIN_VALUE);

        private Schedule(long bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        long chunkBytes() {
            return Math.max(1, bytesPerSecond / CHUNKS_PER_SECOND);
        }

        /** Returns when the caller may send again. At most one chunk of unused time carries over. */
        long reserve(int bytes, long nowNs) {
            long before;
            long after;
            do {
                before = endNs.get();
                after = Math.max(before, nowNs - SECOND_NS / CHUNKS_PER_SECOND) + bytes * SECOND_NS / bytesPerSecond;
            } while (!endNs.compareAndSet(before, after));
            return after;
        }
    }
}
