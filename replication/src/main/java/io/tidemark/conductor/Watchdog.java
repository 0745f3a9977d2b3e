package io.tidemark.conductor;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.agrona.concurrent.Agent;

/**
 * Distinguishes a stalled agent from an idle one by pinging it after half of the timeout without progress. Other
 * brokers cannot detect a stall, because the broker stays registered. Used by one thread other than the agent's.
 *
 * <p>Each {@linkplain DiskProgress disk call} is progress, so the timeout limits one call, never a series of them.
 * Otherwise 100 fsyncs of 100 ms in one cycle would fence a healthy broker, and its new epochs would cause the next
 * such cycle.
 */
final class Watchdog {
    /** A busy disk can cause shorter stalls. */
    private static final long TIMEOUT_MIN_NS = 2_000_000_000L;

    /**
     * At most this fraction of the timeout counts between two checks. If the whole process has paused for a minute, the
     * first check adds 750 ms of a timeout of 6 s. It would otherwise report a stall before the agent could run.
     */
    private static final int CHECKS_MIN = 8;

    private final LongSupplier progress;
    private final BooleanSupplier ping;
    private final long timeoutNs;
    private long lastProgress = -1;
    private long lastCheckNs;
    private long stalledNs;
    private boolean isPinged;

    /**
     * Creates a watchdog.
     *
     * @param progress increases while the agent makes progress
     * @param ping wakes an idle agent; returns false if it could not be sent
     */
    Watchdog(LongSupplier progress, BooleanSupplier ping, long timeoutNs) {
        this.progress = progress;
        this.ping = ping;
        this.timeoutNs = timeoutNs;
    }

    /** Watches an agent, which makes progress with each of its own steps and each of its disk calls. */
    static Watchdog of(Agent agent, LongSupplier steps, DiskProgress disk, BooleanSupplier ping, long timeoutNs) {
        return new Watchdog(() -> steps.getAsLong() + disk.of(agent), ping, timeoutNs);
    }

    static long timeoutNs(long sessionTtlNs) {
        return Math.max(TIMEOUT_MIN_NS, sessionTtlNs);
    }

    /** Like {@link #isStalled}, but resets the timer while no progress is expected. */
    boolean isStalledWhile(boolean isExpected, long nowNs) {
        if (!isExpected) {
            lastProgress = -1;
        }
        return isExpected && isStalled(nowNs);
    }

    /** Must be called many times per timeout. */
    boolean isStalled(long nowNs) {
        long current = progress.getAsLong();
        if (current != lastProgress) {
            lastProgress = current;
            stalledNs = 0;
            isPinged = false;
        } else {
            stalledNs += Math.min(nowNs - lastCheckNs, timeoutNs / CHECKS_MIN);
        }
        lastCheckNs = nowNs;
        if (!isPinged && stalledNs >= timeoutNs / 2) {
            isPinged = ping.getAsBoolean();
        }
        return stalledNs >= timeoutNs;
    }
}
