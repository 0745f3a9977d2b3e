package io.tidemark.log.core;

import io.tidemark.log.recovery.ClockCheckpoint;
import io.tidemark.log.retention.WallClockHistory;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/**
 * Says how long a store has been used, in all of its runs together. Time goes on by the monotonic clock, so that a wall
 * clock that is wrong, or is set at any moment, makes no record older than it is. Time between two runs counts if the
 * machine was not started anew, and as far as both clocks tell of it. Any thread, except where a method says otherwise.
 */
public final class StoreClock {
    private static final long NS_PER_MS = 1_000_000;

    private final EpochClock epochClock;
    private final NanoClock nanoClock;
    private final long startMs;
    private final long startNs;
    /** Changed by the maintenance thread only. */
    private volatile WallClockHistory wallClockHistory;
    /** When the wall clock was looked at last. Only the maintenance thread. */
    private long seenMs;

    /**
     * Goes on where the last run ended.
     *
     * @param epochClock wall clock
     * @param nanoClock monotonic clock
     * @param last what was noted last
     * @param isMachineSame whether the machine has not been started anew since
     */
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
    }

    /**
     * The time.
     *
     * @return milliseconds for which the store has been used
     */
    public long nowMs() {
        return timeAt(nanoClock.nanoTime());
    }

    private long timeAt(long nanoTime) {
        return startMs + (nanoTime - startNs) / NS_PER_MS;
    }

    /**
     * Looks whether the wall clock was set: before files are asked for their times, and before they are left to a later
     * run. The maintenance thread.
     */
    public void observe() {
        final long nowMs = nowMs();
        // If it was set, that was after the last look, and files may have the new time since then.
        wallClockHistory = wallClockHistory.with(seenMs, epochClock.time() - (nowMs - seenMs));
        seenMs = nowMs;
    }

    /**
     * When the wall clock showed something, as files have it for the time of their last change.
     *
     * @param wallMs milliseconds since the epoch
     * @return the latest time at which that may have been, at most {@link #nowMs()}
     */
    long timeOf(long wallMs) {
        return wallClockHistory.timeOf(wallMs, nowMs());
    }

    /**
     * What a later run has to know.
     *
     * @return a note of this moment
     */
    public ClockCheckpoint note() {
        final long nanoTime = nanoClock.nanoTime();
        return new ClockCheckpoint(timeAt(nanoTime), nanoTime, wallClockHistory);
    }

    /**
     * Whether a later run would know too little by an earlier note.
     *
     * @param last that was made durable
     * @param ageMaxMs how old it may be
     * @return true when it is older, or the wall clock was set since
     */
    public boolean isNoteDue(ClockCheckpoint last, long ageMaxMs) {
        return last.wallClock() != wallClockHistory || nowMs() - last.timeMs() >= ageMaxMs;
    }

    /**
     * The wall clock, which may jump.
     *
     * @return the clock
     */
    EpochClock wallClock() {
        return epochClock;
    }

    /**
     * The monotonic clock.
     *
     * @return the clock
     */
    NanoClock nanoClock() {
        return nanoClock;
    }
}
