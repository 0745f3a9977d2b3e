package io.tidemark.backup.internal.store;

import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** A writer's wall clock, and the means to notice that it was set. The defaults are for a clock that is never set. */
public interface WriterClock {
    /** The clocks of this JVM. All its writers are one run, because they share any error of its wall clock. */
    WriterClock SYSTEM = new WriterClock() {
        private final long run = UUID.randomUUID().getLeastSignificantBits();

        @Override
        public long nowMs() {
            return System.currentTimeMillis();
        }

        @Override
        public long uptimeMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        }

        @Override
        public long run() {
            return run;
        }
    };

    /** Returns the milliseconds since the Unix epoch. */
    long nowMs();

    /** Returns a monotonic time, which can be compared only within one {@link #run}. */
    default long uptimeMs() {
        return nowMs();
    }

    /** Identifies the process. */
    default long run() {
        return 0;
    }
}
