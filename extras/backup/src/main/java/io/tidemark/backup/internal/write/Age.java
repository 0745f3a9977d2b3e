package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.store.WriterClock;
import java.time.Duration;

/**
 * How far a backup is behind. It rises with the uptime too, so that a time in the future, or a clock that is set back,
 * does not hide a writer that has stalled. One thread updates it, and any may read it.
 */
final class Age {
    /** A time from which the age counts, and that time on the scale of the uptime. */
    private record Origin(long wallMs, long uptimeMs) {}

    private final WriterClock clock;
    private volatile Origin origin;

    /** Counts from now. */
    Age(WriterClock clock) {
        this.clock = clock;
        this.origin = new Origin(clock.nowMs(), clock.uptimeMs());
    }

    /** Counts from a time of a point. One in the future counts from when it was first given. */
    void countFrom(long timeMs) {
        if (timeMs != origin.wallMs) {
            origin = new Origin(timeMs, clock.uptimeMs() - Math.max(0, clock.nowMs() - timeMs));
        }
    }

    Duration get() {
        final Origin from = origin;
        return Duration.ofMillis(Math.max(0, Math.max(clock.nowMs() - from.wallMs, clock.uptimeMs() - from.uptimeMs)));
    }
}
