package io.tidemark.log.recovery;

import io.tidemark.log.retention.WallClockHistory;

/**
 * What a store's clock said when it was noted last.
 *
 * @param timeMs how long the store had been used
 * @param nanoTime what the monotonic clock said, which goes on until the machine is started anew
 * @param wallClock what the wall clock has shown
 */
public record ClockCheckpoint(long timeMs, long nanoTime, WallClockHistory wallClock) {
    /** A store that was never used. */
    public static final ClockCheckpoint NEW = new ClockCheckpoint(0, 0, WallClockHistory.NONE);
}
