package io.tidemark.log.checkpoint;

/**
 * A persisted reading of the store clock.
 *
 * @param timeMs total time in use
 * @param nanoTime the monotonic clock, comparable until a reboot
 * @param wallClock the history of wall clock changes
 */
public record ClockCheckpoint(long timeMs, long nanoTime, WallClockHistory wallClock) {
    /** A store that was never used. */
    public static final ClockCheckpoint NEW = new ClockCheckpoint(0, 0, WallClockHistory.NONE);
}
