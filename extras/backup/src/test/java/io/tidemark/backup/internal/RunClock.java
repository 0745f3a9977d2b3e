package io.tidemark.backup.internal;

import io.tidemark.backup.internal.store.WriterClock;
import io.tidemark.backup.internal.store.WriterSettings;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The clocks of one process, whose wall clock is some time ahead of the real one. */
public final class RunClock implements WriterClock {
    private static final AtomicLong RUNS = new AtomicLong();

    private final long run = RUNS.incrementAndGet();
    private long aheadMs;
    private long skippedMs;

    public RunClock(Duration ahead) {
        set(ahead);
    }

    public void set(Duration ahead) {
        aheadMs = ahead.toMillis();
    }

    public void pass(Duration time) {
        aheadMs += time.toMillis();
        skippedMs += time.toMillis();
    }

    public WriterSettings settings(Store store) {
        final WriterSettings base = store.settings();
        return new WriterSettings(
                base.location(),
                base.interval(),
                base.keep(),
                base.excluded(),
                base.workDirectory(),
                base.copiesAgain(),
                false,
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
