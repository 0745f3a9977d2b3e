package io.tidemark.coordination.internal.support;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Bounded waits that an interrupt does not shorten, so that an interrupted {@code close} still releases everything.
 */
public final class Uninterruptibly {
    private Uninterruptibly() {}

    /** A wait that can be repeated, such as {@code CountDownLatch::await}. */
    @FunctionalInterface
    public interface Wait {
        /**
         * Waits for a condition.
         *
         * @param timeout the longest wait; zero means no wait
         * @param unit the unit of the timeout
         * @return whether the condition holds
         * @throws InterruptedException if the thread is interrupted
         */
        boolean await(long timeout, TimeUnit unit) throws InterruptedException;
    }

    /**
     * Waits for a condition and keeps the thread's interrupt flag.
     *
     * @param timeout the longest wait in total
     * @param wait repeated with the remaining time after each interrupt
     * @return whether the condition holds
     */
    public static boolean await(Duration timeout, Wait wait) {
        LongSupplier clock = SystemSeam.nanoClock();
        long deadlineNs = clock.getAsLong() + Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
        boolean isInterrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    return wait.await(Math.max(0, deadlineNs - clock.getAsLong()), TimeUnit.NANOSECONDS);
                } catch (InterruptedException interrupted) {
                    isInterrupted = true;
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Waits for a thread to end and keeps the calling thread's interrupt flag.
     *
     * @param thread the thread to wait for
     * @param timeout the longest wait
     * @return whether the thread has ended
     */
    public static boolean join(Thread thread, Duration timeout) {
        return await(timeout, (left, unit) -> {
            unit.timedJoin(thread, left);
            return !thread.isAlive();
        });
    }
}
