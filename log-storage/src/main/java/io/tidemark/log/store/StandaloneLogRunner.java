package io.tidemark.log.store;

import io.tidemark.log.JvmFlags;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.Internals;
import io.tidemark.log.core.LogMaintenance;
import io.tidemark.log.core.LogRunner;
import io.tidemark.log.io.SystemFileSystem;
import java.nio.file.Path;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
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
 * <p>The maintenance thread ignores interrupts and runs until the log is closed. Anything it throws fails the log,
 * because a log that silently lost its maintenance would fill the disk and recover slowly.
 */
public final class StandaloneLogRunner implements LogRunner {
    public static final TopicPartition STANDALONE = new TopicPartition("log", 0);
    private static final long PARK_MIN_NS = 1_000_000;
    private static final long PARK_MAX_NS = 100_000_000;

    private static final long REMINDER_DELAY_NS = 3_000_000_000L;
    private static final long FLUSH_THREAD_IDLE_SECONDS = 10;

    private final LogStore store;
    private @Nullable ExecutorService flushes;
    private @Nullable Thread thread;
    private volatile @Nullable Thread flushThread;
    private volatile boolean isStopped;
    private volatile boolean isMaintained;

    private StandaloneLogRunner(LogStore store) {
        this.store = store;
    }

    public static Log openStandalone(Path dir, LogConfig config, LogStoreConfig storeConfig, boolean isShared) {
        return openStandalone(openStore(dir, config, storeConfig), config, isShared);
    }

    /** Opens a log with one writer, and warns if its settings need maintenance that the caller does not run. */
    public static Log openWithReminder(Path dir, LogConfig config) {
        return open(openStore(dir, config, LogStoreConfig.defaults()), config, false, (own, log) -> {
            if (needsMaintenance(log.config())) {
                own.start(() -> own.remind(dir));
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
            System.getLogger(Log.class.getName())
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
        DirectoryLayout.requireStandalone(new SystemFileSystem(), dir, STANDALONE);
        if (config.onCorruption() == OnCorruption.SALVAGE) {
            JvmFlags.require();
            StoreSalvage.prepare(new SystemFileSystem(), dir);
        }
        return LogStore.open(dir, storeConfig);
    }

    public static Log openStandalone(LogStore store, LogConfig config, boolean isShared) {
        return open(store, config, isShared, (own, log) -> {
            if (isShared) {
                own.startFlushes();
                own.start(() -> own.run(log));
            }
        });
    }

    private static Log open(
            LogStore store, LogConfig config, boolean isShared, BiConsumer<StandaloneLogRunner, Log> starter) {
        try {
            final UUID id =
                    store.topicIdOf(STANDALONE).orElseGet(() -> Internals.get().assignTopicId(store, STANDALONE));
            final Log log = Internals.get().openLog(store, STANDALONE, id, config, isShared);
            final StandaloneLogRunner own = new StandaloneLogRunner(store);
            Internals.get().setRunner(log, own);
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
        final ExecutorService pool = new ThreadPoolExecutor(
                0, 1, FLUSH_THREAD_IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    final Thread created = newThread("tidemark-log-flush", task);
                    flushThread = created;
                    return created;
                });
        flushes = pool;
        store.flushOn(pool);
    }

    private void start(Runnable task) {
        final Thread started = newThread("tidemark-log-maintenance", task);
        thread = started;
        started.start();
    }

    private static Thread newThread(String name, Runnable task) {
        final Thread created = Executors.defaultThreadFactory().newThread(task);
        created.setName(name);
        created.setDaemon(true);
        return created;
    }

    private void run(Log log) {
        final IdleStrategy idle = new BackoffIdleStrategy(0, 0, PARK_MIN_NS, PARK_MAX_NS);
        boolean isReported = false;
        while (!isStopped) {
            int work = 0;
            try {
                work = maintain();
            } catch (final RuntimeException | Error e) {
                LogMaintenance.of(log).fail(e);
            }
            if (!isReported && log.isFailed()) {
                // The host may never append again, which is the only other way to learn the cause.
                isReported = true;
                LogMaintenance.of(log).reportFailure();
            }
            // Clear the flag, or parking would return immediately.
            final boolean unused = Thread.interrupted();
            idle.idle(work);
        }
    }

    @Override
    public int maintain() {
        isMaintained = true;
        return store.maintain();
    }

    @Override
    public void stop() {
        final Thread started = thread;
        if (started == null) {
            return;
        }
        isStopped = true;
        LockSupport.unpark(started);
        join(started);
        if (flushes != null) {
            flushes.shutdown();
            join(flushThread);
        }
    }

    private static void join(@Nullable Thread started) {
        boolean isInterrupted = false;
        while (started != null && started != Thread.currentThread() && started.isAlive()) {
            try {
                started.join();
            } catch (final InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void closeStore() {
        store.close();
    }
}
