package io.tidemark.log;

import java.time.Duration;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;

/** Two manually advanced clocks. The wall clock starts at the real time, to match file times, and can jump. */
final class TestTime {
    private final long startMs = SystemEpochClock.INSTANCE.time();
    private long passedNs;
    private long jumpMs;

    synchronized void pass(Duration time) {
        passedNs += time.toNanos();
    }

    synchronized void jump(Duration time) {
        jumpMs += time.toMillis();
    }

    NanoClock nanoClock() {
        return () -> {
            synchronized (this) {
                return passedNs;
            }
        };
    }

    EpochClock epochClock() {
        return () -> {
            synchronized (this) {
                return startMs + passedNs / 1_000_000 + jumpMs;
            }
        };
    }
}
