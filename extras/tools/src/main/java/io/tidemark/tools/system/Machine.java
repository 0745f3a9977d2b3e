package io.tidemark.tools.system;

import io.tidemark.coordination.internal.support.DurableFiles;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The clocks and timed waits. Thread-safe. */
public final class Machine {
    private static final long POLL_INTERVAL_NS = 1_000_000;

    private Machine() {}

    public static boolean isWindows() {
        return DurableFiles.IS_WINDOWS;
    }

    public static long nanoTime() {
        return System.nanoTime();
    }

    /** Returns the time of the wall clock, in whole milliseconds. */
    public static Instant now() {
        return Instant.ofEpochMilli(System.currentTimeMillis());
    }

    public static LocalTime timeOfDay() {
        return LocalTime.now(ZoneId.systemDefault());
    }

    public static long heapBytesMax() {
        return Runtime.getRuntime().maxMemory();
    }

    /** Waits for the whole duration, or throws {@link CommandFailure} if the thread is interrupted. */
    public static void delay(Duration duration) {
        try {
            TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailure("interrupted while waiting", e);
        }
    }

    /** Parks the calling thread. May return early. */
    public static void park(long durationNs) {
        LockSupport.parkNanos(durationNs);
    }

    /**
     * Polls a condition every millisecond until it holds.
     *
     * @param what completes the message "timed out waiting for"
     * @param condition may throw to abort the wait
     * @param diagnostics supplies diagnostics on timeout
     * @throws CommandFailure on timeout or interrupt
     */
    public static void await(String what, Duration timeout, BooleanSupplier condition, Supplier<String> diagnostics) {
        long deadlineNs = nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (Thread.currentThread().isInterrupted()) {
                throw new CommandFailure("interrupted while waiting for " + what);
            }
            if (nanoTime() - deadlineNs > 0) {
                String known = diagnostics.get();
                throw new CommandFailure("timed out waiting for " + what + ": timeout=" + timeout.toSeconds() + "s"
                        + (known.isEmpty() ? "" : "; " + known));
            }
            park(POLL_INTERVAL_NS);
        }
    }
}
