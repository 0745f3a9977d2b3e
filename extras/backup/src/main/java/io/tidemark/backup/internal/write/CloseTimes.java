package io.tidemark.backup.internal.write;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The time since a continuous backup began to close. Docker kills a process 10 seconds after SIGTERM, and the
 * application needs a part of that, so the last limit is below it. Thread-safe.
 */
final class CloseTimes {
    /** What must have ended, and how many milliseconds after the close began. */
    enum Limit {
        /** A round that was running already. Its cut is too old for the last point. */
        EARLIER_ROUND(1_000),
        /** The check whether the writer has gone, by an instance that does not write. */
        STANDBY(1_000),
        /** The copying. The point then has what was copied. */
        COPY(4_000),
        /** The upload of the point. */
        POINT(5_000),
        /** The removal of the lease. */
        LEASE(6_000),
        /** The removal of the local files. Only a store that ignores interrupts keeps the thread longer. */
        THREAD(7_000);

        private final long ns;

        Limit(long ms) {
            this.ns = TimeUnit.MILLISECONDS.toNanos(ms);
        }
    }

    private final AtomicReference<@Nullable Long> startNs = new AtomicReference<>();

    /** Returns false if the close has begun already. */
    boolean begin() {
        return startNs.compareAndSet(null, System.nanoTime());
    }

    boolean hasBegun() {
        return startNs.get() != null;
    }

    /** Returns the time until a limit, which is the largest number before the close. */
    long leftNs(Limit limit) {
        final Long start = startNs.get();
        return start == null ? Long.MAX_VALUE : start + limit.ns - System.nanoTime();
    }

    boolean isPast(Limit limit) {
        return leftNs(limit) <= 0;
    }
}
