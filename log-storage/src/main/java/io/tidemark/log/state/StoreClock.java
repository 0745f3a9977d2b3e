package io.tidemark.log.state;

import io.tidemark.log.checkpoint.ClockCheckpoint;
import io.tidemark.log.checkpoint.WallClockHistory;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/**
 * Measures a store's total time in use across restarts. It follows the monotonic clock, so wall clock changes cannot
 * age records. Time between runs counts only without a reboot, and as far as both clocks agree. Thread-safe unless
 * stated otherwise.
 */
public final class StoreClock {
    private static final long NS_PER_MS = 1_000_000;

    private final EpochClock epochClock;
    private final NanoClock nanoClock;
    private final long startMs;
    private final long startNs;
    private final long previousRunMs;
    /** Changed by the maintenance thread only. */
    private volatile WallClockHistory wallClockHistory;
    /** When the wall clock was read last. Only the maintenance thread. */
    private long seenMs;

    public StoreClock(EpochClock epochClock, NanoClock nanoClock, ClockCheckpoint last, boolean isMachineSame) {
        this.epochClock = epochClock;
        this.nanoClock = nanoClock;
        startNs = nanoClock.nanoTime();
        final long wallMs = epochClock.time();
        final long passedMs = Math.min(
                (startNs - last.nanoTime()) / NS_PER_MS,
                wallMs - last.wallClock().wallAt(last.timeMs()));
        startMs = last.timeMs() + (isMachineSame ? Math.max(0, passedMs) : 0);
        wallClockHistory = last.wallClock().with(startMs, wallMs);
        seenMs = startMs;
        previousRunMs = last.timeMs();
    }

    /** Returns the last time that the previous run has recorded. */
    public long previousRunMs() {
        return previousRunMs;
    }

    public long nowMs() {
        return timeAt(nanoClock.nanoTime());
    }

    private long timeAt(long nanoTime) {
        return startMs + (nanoTime - startNs) / NS_PER_MS;
    }

    /** Detects wall clock changes. The maintenance thread calls it before reading file times and before closing. */
    public void observe() {
        final long nowMs = nowMs();
        // Date any change to the previous check, since files may have carried the new time from then.
        wallClockHistory = wallClockHistory.with(seenMs, epochClock.time() - (nowMs - seenMs));
        seenMs = nowMs;
    }

    /** Converts a wall clock time to the latest matching store time, at most {@link #nowMs()}. */
    public long timeOf(long wallMs) {
        return wallClockHistory.timeOf(wallMs, nowMs());
    }

    public ClockCheckpoint checkpoint() {
        final long nanoTime = nanoClock.nanoTime();
        return new ClockCheckpoint(timeAt(nanoTime), nanoTime, wallClockHistory);
    }

    public boolean isCheckpointDue(ClockCheckpoint last, long ageMaxMs) {
        return last.wallClock() != wallClockHistory || nowMs() - last.timeMs() >= ageMaxMs;
    }

    public EpochClock wallClock() {
        return epochClock;
    }

    public NanoClock nanoClock() {
        return nanoClock;
    }
}
