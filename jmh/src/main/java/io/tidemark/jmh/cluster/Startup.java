package io.tidemark.jmh.cluster;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Ports and waits for starting clusters. */
final class Startup {
    static final String HOST = "127.0.0.1";
    static final int NODES = 3;
    private static final Duration PAUSE_MIN = Duration.ofMillis(20);
    private static final Duration PAUSE_MAX = Duration.ofMillis(250);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Startup() {}

    static void parkUntil(long dueNs) {
        for (long leftNs = dueNs - System.nanoTime(); leftNs > 0; leftNs = dueNs - System.nanoTime()) {
            LockSupport.parkNanos(leftNs);
        }
    }

    static void await(String what, BooleanSupplier condition) {
        long startNs = System.nanoTime();
        for (long askedNs = startNs; !condition.getAsBoolean(); askedNs = System.nanoTime()) {
            long nowNs = System.nanoTime();
            if (nowNs - startNs > TIMEOUT.toNanos()) {
                throw new IllegalStateException("timed out waiting for " + what);
            }
            // An expensive question, such as one about many partitions, must not slow what it waits for.
            LockSupport.parkNanos(Math.max(PAUSE_MIN.toNanos(), Math.min(PAUSE_MAX.toNanos(), 2 * (nowNs - askedNs))));
        }
    }
}
