package io.tidemark.backup.internal;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The clocks of one process, whose wall clock is some time ahead of the real one. */
final class RunClock implements WriterClock {
    private static final AtomicLong RUNS = new AtomicLong();

    private final long run = RUNS.incrementAndGet();
    private long aheadMs;
    private long skippedMs;

    RunClock(Duration ahead) {
        set(ahead);
    }

    void set(Duration ahead) {
        aheadMs = ahead.toMillis();
    }

    void pass(Duration time) {
        aheadMs += time.toMillis();
        skippedMs += time.toMillis();
    }

    WriterSettings settings(Store store) {
        final WriterSettings base = store.settings();
        return new WriterSettings(
                base.location(),
                base.interval(),
                base.keep(),
                base.excluded(),
                base.workDirectory(),
                base.copiesAgain(),
                base.progress(),
                base.onPoint(),
                this);
    }

    @Override
    public long nowMs() {
        return SYSTEM.nowMs() + aheadMs;
    }

    @Override
    public long uptimeMs() {
        return SYSTEM.uptimeMs() + skippedMs;
    }

    @Override
    public long run() {
        return run;
    }
}
