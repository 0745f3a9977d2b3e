package io.tidemark.log.store;

import io.tidemark.log.LogConfig;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.write.BackgroundFlush;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Selects the logs to flush in the background: those that have rolled a segment or have {@code flushBytes} unflushed,
 * and the largest ones while the store as a whole has too much. A runtime flushes each log on its own. Otherwise they
 * are flushed in rounds, of which one is in flight at a time.
 *
 * <p>Flushing slows a writer that is about as fast as the disk, so the page cache may absorb a short burst first.
 * Thread-safe; the monitor guards the counts, also those in each {@link BackgroundFlush}.
 */
public final class StoreFlusher {
    /** The limit for all logs together, in multiples of the limit for one. */
    private static final int STORE_FACTOR = 16;
    /** Bounds the time for which many small logs delay a large one. */
    private static final int SMALL_LOGS_PER_ROUND = 64;
    /**
     * The minimum age of the bytes that make a log due. An fsync of the active segment slows its writer, and does not
     * pay for a shorter burst or a segment that is about to roll.
     */
    private static final long DELAY_MS = 250;
    /**
     * The write rate of the store from which a burst is absorbed: 64 MiB/s. The rest of the current window counts as
     * empty, so only a store that is written at twice this rate is sure to stay in its burst.
     */
    private static final long BURST_BYTES_PER_MS = (64 << 20) / 1000;
    /** The longest burst, and the time without a flush after which a log may have another. */
    private static final long BURST_MS = 5_000;
    /** The store's unflushed bytes that end a burst, in multiples of the limit for one log. */
    private static final int BURST_FACTOR = 256;

    private static final long WINDOW_MS = 250;

    private final long logBytesMax;
    private final long storeBytesMax;
    private final List<BackgroundFlush> due = new ArrayList<>();
    /** The application's, for rounds. */
    private volatile @Nullable Executor executor;
    /** The runtime's, which runs any number of tasks at once. */
    private volatile @Nullable Executor jobs;

    private volatile boolean isInFlight;
    private long storeBytes;
    private long searchAtMs = Long.MIN_VALUE;
    private boolean isBurst;
    /** The write rate is measured over the current window and the one before it. */
    private long windowMs;

    private long windowBytes;
    private long earlierMs;
    private long earlierBytes;

    public StoreFlusher(long flushBytes) {
        logBytesMax = flushBytes;
        storeBytesMax =
                flushBytes > LogConfig.UNLIMITED / STORE_FACTOR ? LogConfig.UNLIMITED : flushBytes * STORE_FACTOR;
    }

    public void flushOn(Executor executor) {
        this.executor = executor;
    }

    void flushEachOn(Executor parallel) {
        jobs = parallel;
    }

    /** In a runtime, starts the flushes for {@code flushRecords} and {@code flushInterval}. Returns their number. */
    int startScheduled(List<OpenLog> logs, long nowMs) {
        final Executor parallel = jobs;
        int started = 0;
        for (int i = 0; parallel != null && i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            if (log.flusher().claimScheduled(nowMs)) {
                started++;
                try {
                    execute(parallel, () -> flushScheduled(log));
                } catch (final RuntimeException | Error e) {
                    log.flusher().releaseScheduled();
                    throw e;
                }
            }
        }
        return started;
    }

    private static void flushScheduled(OpenLog log) {
        try {
            log.flusher().flushScheduled();
        } catch (final IOException | RuntimeException | InternalError | OutOfMemoryError e) {
            log.fail(e);
        }
    }

    /** Starts the flushes that are due, unless a round is in flight. Returns the number of logs. */
    synchronized int run(List<OpenLog> all, List<OpenLog> changed, long nowMs) {
        // Read first, so that the counts include the effect of the last round.
        final boolean isBusy = isInFlight;
        due.clear();
        count(changed, changed.size() == all.size(), nowMs);
        for (int i = 0; i < changed.size(); i++) {
            final BackgroundFlush log = changed.get(i).backgroundFlush();
            if (log.hasRolled() || log.unflushedBytes() >= logBytesMax) {
                final boolean isDue =
                        log.hasRolled() || (log.unflushedSinceMs() <= nowMs - DELAY_MS && !isInBurst(log, nowMs));
                if (isDue && !isBusy && log.isReady(nowMs)) {
                    due.add(log);
                } else if (!changed.get(i).isFailed()) {
                    log.checkAgain();
                }
            }
        }
        if (!isBusy && storeBytes > storeBytesMax && nowMs >= searchAtMs) {
            final int before = due.size();
            addLargest(all, nowMs);
            // The search visits every log.
            searchAtMs = due.size() > before ? nowMs : nowMs + WINDOW_MS;
        }
        return due.isEmpty() ? 0 : start(nowMs);
    }

    private void count(List<OpenLog> changed, boolean isAll, long nowMs) {
        if (nowMs - windowMs >= WINDOW_MS) {
            earlierMs = windowMs;
            earlierBytes = windowBytes;
            windowMs = nowMs;
            windowBytes = 0;
        }
        long bytes = 0;
        for (int i = 0; i < changed.size(); i++) {
            final BackgroundFlush log = changed.get(i).backgroundFlush();
            final long change = log.count(nowMs);
            storeBytes += change;
            windowBytes += Math.max(0, change);
            bytes += log.unflushedBytes();
        }
        if (isAll) {
            // Drops the bytes of closed logs.
            storeBytes = bytes;
        }
        isBurst = (earlierBytes + windowBytes) / Math.max(2 * WINDOW_MS, nowMs - earlierMs) >= BURST_BYTES_PER_MS
                && storeBytes / BURST_FACTOR < logBytesMax;
    }

    private boolean isInBurst(BackgroundFlush log, long nowMs) {
        return isBurst
                && log.unflushedSinceMs() > nowMs - BURST_MS
                && log.requestedMs() <= log.unflushedSinceMs() - BURST_MS;
    }

    /** Adds logs that are not due by themselves, until the rest of them fit the store's limit. */
    private void addLargest(List<OpenLog> all, long nowMs) {
        final List<BackgroundFlush> small = new ArrayList<>();
        long bytes = 0;
        storeBytes = 0;
        for (final OpenLog each : all) {
            final BackgroundFlush log = each.backgroundFlush();
            storeBytes += log.unflushedBytes();
            final boolean isSmall = log.unflushedBytes() > 0 && log.unflushedBytes() < logBytesMax && !log.hasRolled();
            if (isSmall && log.isReady(nowMs) && !isInBurst(log, nowMs)) {
                bytes += log.unflushedBytes();
                small.add(log);
            }
        }
        if (bytes <= storeBytesMax) {
            return;
        }
        small.sort(Comparator.comparingLong(BackgroundFlush::unflushedBytes).reversed());
        // An eighth more than necessary, so that the next append does not cause another round.
        final long targetBytes = storeBytesMax - storeBytesMax / 8;
        for (int i = 0; i < Math.min(small.size(), SMALL_LOGS_PER_ROUND) && bytes > targetBytes; i++) {
            bytes -= small.get(i).unflushedBytes();
            due.add(small.get(i));
        }
    }

    private int start(long nowMs) {
        final List<BackgroundFlush> round = List.copyOf(due);
        due.clear();
        final Executor own = executor;
        final Executor parallel = jobs;
        if (own == null && parallel != null) {
            round.forEach(log -> startAlone(log, parallel, nowMs));
        } else {
            startRound(round, own == null ? Runnable::run : own, nowMs);
        }
        return round.size();
    }

    private static void startAlone(BackgroundFlush log, Executor parallel, long nowMs) {
        final Runnable task = log::run;
        log.requested(nowMs);
        log.markInFlight();
        execute(parallel, task);
    }

    private static void execute(Executor executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (final RejectedExecutionException | OutOfMemoryError noThread) {
            task.run();
        }
    }

    private void startRound(List<BackgroundFlush> round, Executor executor, long nowMs) {
        round.forEach(log -> log.requested(nowMs));
        final Runnable task = () -> {
            try {
                round.forEach(BackgroundFlush::run);
            } finally {
                isInFlight = false;
            }
        };
        isInFlight = true;
        try {
            execute(executor, task);
        } catch (final RuntimeException | Error e) {
            isInFlight = false;
            throw e;
        }
    }
}
