package io.tidemark.log;

import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.StoreSalvage;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Workers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Owns the store and the daemon threads of a standalone log: one for maintenance, and one for its fsyncs while there
 * are any.
 *
 * <p>The maintenance thread ignores interrupts and runs until the log is closed. It repeats a cycle that ran out of
 * memory. Anything else it throws fails the log, because a log that silently lost its maintenance would fill the disk
 * and recover slowly.
 */
final class StandaloneLogRunner {
    private static final long PARK_MIN_NS = 1_000_000;
    private static final long PARK_MAX_NS = 100_000_000;

    private static final long REMINDER_DELAY_NS = 3_000_000_000L;
    private static final Duration FLUSH_THREAD_IDLE = Duration.ofSeconds(10);
    /** At least 20 seconds. A shorter shortage is not logged, because logging could then fail permanently. */
    private static final int FAILED_CYCLES_TO_WARN = 1_000;

    private final LogStore store;
    private final Log log;
    private final OpenLog maintenance;
    private final Runner runner = new Runner("tidemark-log-maintenance");
    private final Runnable cycle = this::cycle;
    private final Runnable failLog = this::failLog;
    private @Nullable Workers flushes;
    private @Nullable Thread thread;
    private volatile boolean isStopped;
    private volatile boolean isMaintained;

    // Maintenance thread only.
    private int work;
    private int failedCycles;
    private boolean isReported;

    private StandaloneLogRunner(LogStore store, Log log) {
        this.store = store;
        this.log = log;
        maintenance = log.core();
    }

    static Log openStandalone(Path dir, LogConfig config, LogStoreConfig storeConfig, boolean isShared) {
        return openStandalone(openStore(dir, config, storeConfig), config, isShared);
    }

    /** Opens a log with one writer, and warns if its settings need maintenance that the caller does not run. */
    static Log openWithReminder(Path dir, LogConfig config) {
        return open(openStore(dir, config, LogStoreConfig.defaults()), config, false, (own, log) -> {
            if (needsMaintenance(log.config())) {
                own.start(own.runner.newThread(() -> own.remind(dir)));
            }
        });
    }

    /** The default retention does not count, because the caller has not asked for it. */
    private static boolean needsMaintenance(LogConfig config) {
        final boolean hasAgeLimit = !config.retentionAge().equals(LogConfig.FOREVER)
                && !config.retentionAge().equals(LogConfig.defaults().retentionAge());
        return config.flushRecords() != LogConfig.UNLIMITED
                || !config.flushInterval().equals(LogConfig.FOREVER)
                || config.cleanupPolicy().compacts()
                || (config.cleanupPolicy().deletes()
                        && (hasAgeLimit || config.retentionBytes() != LogConfig.UNLIMITED));
    }

    private void remind(Path dir) {
        final long deadlineNs = SystemNanoClock.INSTANCE.nanoTime() + REMINDER_DELAY_NS;
        while (!isStopped && !isMaintained && SystemNanoClock.INSTANCE.nanoTime() - deadlineNs < 0) {
            LockSupport.parkNanos(PARK_MAX_NS);
        }
        if (!isMaintained) {
            System.getLogger(LoggerNames.LOG)
                    .log(
                            System.Logger.Level.WARNING,
                            "Log.open(dir, config) runs no maintenance and maintain() has not been called, so flush,"
                                    + " retention and compaction settings have no effect: directory=" + dir
                                    + "; use Log.openShared, or Log.openSingleWriter and call maintain() regularly");
        }
    }

    private static LogStore openStore(Path dir, LogConfig config, LogStoreConfig storeConfig) {
        Objects.requireNonNull(dir, "dir");
        Objects.requireNonNull(config, "config");
        Objects.requireNonNull(storeConfig, "storeConfig");
        DirectoryLayout.requireStandalone(new SystemFileSystem(), dir, DirectoryLayout.STANDALONE);
        if (config.onCorruption() == OnCorruption.SALVAGE) {
            JvmFlags.require();
            StoreSalvage.prepare(new SystemFileSystem(), dir);
        }
        return LogStore.open(dir, storeConfig);
    }

    static Log openStandalone(LogStore store, LogConfig config, boolean isShared) {
        return open(store, config, isShared, (own, log) -> {
            if (isShared) {
                own.startFlushes();
                own.start(own.runner.newThread(own::run, own.failLog));
            }
        });
    }

    private static Log open(
            LogStore store, LogConfig config, boolean isShared, BiConsumer<StandaloneLogRunner, Log> starter) {
        try {
            final Log log = store.openStandalone(config, isShared);
            final StandaloneLogRunner own = new StandaloneLogRunner(store, log);
            log.own(own);
            starter.accept(own, log);
            return log;
        } catch (final RuntimeException | Error e) {
            try {
                store.close();
            } catch (final StorageException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }

    private void startFlushes() {
        final Workers pool = new Workers(new Runner("tidemark-log-flush"), 1, FLUSH_THREAD_IDLE, maintenance::fail);
        flushes = pool;
        store.flushOn(pool);
    }

    private void start(Thread created) {
        thread = created;
        created.start();
    }

    private void run() {
        final IdleStrategy idle = new BackoffIdleStrategy(0, 0, PARK_MIN_NS, PARK_MAX_NS);
        while (!isStopped) {
            work = 0;
            try {
                failedCycles = runner.attempt(cycle) ? 0 : failedCycles + 1;
            } catch (final Throwable thrown) {
                // The cycles continue, to report the failure and to call the listeners.
                runner.fail(thrown);
                runner.cleanUp(failLog);
            }
            // Clear the flag, or parking would return immediately.
            final boolean unused = Thread.interrupted();
            idle.idle(work);
        }
    }

    private void cycle() {
        if (!isReported && log.isFailed() && Headroom.hasHeap()) {
            // The host may never append again and may have no listener.
            isReported = true;
            maintenance.reportFailure();
        }
        if (failedCycles == FAILED_CYCLES_TO_WARN) {
            System.getLogger(LoggerNames.LOG)
                    .log(
                            System.Logger.Level.WARNING,
                            "maintenance keeps running out of memory, so flushes and retention are delayed: log=" + log
                                    + "; raise -Xmx or -XX:MaxDirectMemorySize");
        }
        work = maintain();
    }

    private void failLog() {
        final Throwable failure = runner.failure();
        if (failure != null && !log.isFailed()) {
            maintenance.fail(failure);
        }
    }

    int maintain() {
        isMaintained = true;
        return store.maintain();
    }

    void stop() {
        final Thread started = thread;
        if (started == null) {
            return;
        }
        isStopped = true;
        LockSupport.unpark(started);
        Runner.join(started);
        if (flushes != null) {
            flushes.shutDown();
            Runner.join(flushes.thread(0));
        }
    }

    void closeStore() {
        store.close();
    }
}
