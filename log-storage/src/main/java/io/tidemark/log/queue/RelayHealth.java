package io.tidemark.log.queue;

import io.tidemark.log.DestinationStatus;
import io.tidemark.log.LostRecordsException;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.state.LogContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Counts and logs what goes wrong for one destination. Thread-safe. */
final class RelayHealth {
    private static final long WARNING_INTERVAL_MS = 60_000;

    private final LogContext context;
    private final String where;
    private final AtomicInteger failingWorkers = new AtomicInteger();
    private final AtomicLong setAside = new AtomicLong();
    private final AtomicLong lost = new AtomicLong();
    // Any worker writes these. A race costs one more warning.
    private volatile @Nullable Throwable lastFailure;
    private volatile long nextWarningMs = Long.MIN_VALUE;

    RelayHealth(LogContext context, String name) {
        this.context = context;
        where = "directory=" + context.files().directory().resolveSibling("") + ", destination=" + name;
    }

    /** Notes a failure, and whether it is a worker's first since a success. Works while the heap is full. */
    void failed(Throwable failure, boolean isFirst) {
        lastFailure = failure;
        failingWorkers.addAndGet(isFirst ? 1 : 0);
        try {
            if (context.storeClock().nowMs() >= nextWarningMs) {
                nextWarningMs = context.storeClock().nowMs() + WARNING_INTERVAL_MS;
                System.getLogger(LoggerNames.LOG)
                        .log(System.Logger.Level.WARNING, "a relay has failed, and tries again: " + where, failure);
            }
        } catch (final RuntimeException | Error e) {
            // The status has the failure, and the worker must go on.
        }
    }

    void recovered() {
        failingWorkers.decrementAndGet();
    }

    void setAside(Throwable failure) {
        lastFailure = failure;
        setAside.incrementAndGet();
    }

    /** Notes messages that are gone. Of deleted ones, which may go all the time, only the first get a warning. */
    void lost(long count, @Nullable RuntimeException cause) {
        final boolean isFirst = lost.getAndAdd(count) == 0;
        if (cause instanceof LostRecordsException salvaged) {
            lastFailure = cause;
            Warnings.ofLog("a salvage has removed corrupt messages, so the relay continues after them: " + where
                    + ", fromOffset=" + salvaged.fromOffset() + ", nextValidOffset=" + salvaged.nextValidOffset());
        } else if (isFirst) {
            Warnings.ofLog("undelivered messages were dropped or deleted, so the relay continues after them: " + where
                    + "; LogQueue.status counts them");
        }
    }

    void abandoned() {
        Warnings.ofLog("a delivery has outlasted closeTimeout and an interrupt, so the next run repeats it: " + where
                + "; give the destination a shorter timeout of its own");
    }

    DestinationStatus status(long backlog, Optional<Duration> age) {
        return new DestinationStatus(
                true,
                backlog,
                age,
                failingWorkers.get() > 0,
                Optional.ofNullable(lastFailure),
                setAside.get(),
                lost.get());
    }
}
