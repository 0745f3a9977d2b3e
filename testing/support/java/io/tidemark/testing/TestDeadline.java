package io.tidemark.testing;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** How long a test waits for something that must happen. It needs only the JDK, so child JVMs can use it too. */
public final class TestDeadline {
    /**
     * Generous, because only a failing test reaches it. The contract suite's {@code Await} has its own copy, because it
     * is released without this class.
     */
    public static final Duration DEADLINE = Duration.ofSeconds(Long.getLong("test.deadline.seconds", 120));

    /** For a timeout of the product that must not expire while a test waits, because the test would then pass by it. */
    public static final Duration BEYOND_DEADLINE = DEADLINE.plusMinutes(2);

    private static final long POLL_NS = 2_000_000;

    private TestDeadline() {}

    /** Waits until a condition holds, and fails at the deadline. */
    public static void await(String what, BooleanSupplier condition) {
        long beganNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - beganNs > DEADLINE.toNanos()) {
                throw new AssertionError("not reached within " + DEADLINE + ": " + what);
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }
}
