package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.Internals;
import io.tidemark.log.core.LogMaintenance;
import io.tidemark.log.core.LogRunner;
import io.tidemark.log.io.SystemFileSystem;
import java.nio.file.Path;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.jspecify.annotations.Nullable;

/**
 * Owns the store and daemon maintenance thread of a standalone log.
 *
 * <p>The thread ignores interrupts and runs until the log is closed. Anything it throws fails the log, because a log
 * that silently lost its maintenance would fill the disk and recover slowly.
 */
public final class StandaloneLogRunner implements LogRunner {
    public static final TopicPartition STANDALONE = new TopicPartition("log", 0);
    private static final long PARK_MIN_NS = 1_000_000;
    private static final long PARK_MAX_NS = 100_000_000;

    private final LogStore store;
    private @Nullable Thread thread;
    private volatile boolean isStopped;

    private StandaloneLogRunner(LogStore store) {
        this.store = store;
    }

    public static Log openStandalone(Path dir, LogConfig config, LogStoreConfig storeConfig, boolean isShared) {
        Objects.requireNonNull(dir, "dir");
        Objects.requireNonNull(config, "config");
        Objects.requireNonNull(storeConfig, "storeConfig");
        DirectoryLayout.requireStandalone(new SystemFileSystem(), dir, STANDALONE);
        return openStandalone(LogStore.open(dir, storeConfig), config, isShared);
    }

    public static Log openStandalone(LogStore store, LogConfig config, boolean isShared) {
        try {
            final UUID id =
                    store.topicIdOf(STANDALONE).orElseGet(() -> Internals.get().assignTopicId(store, STANDALONE));
            final Log log = Internals.get().openLog(store, STANDALONE, id, config, isShared);
            final StandaloneLogRunner own = new StandaloneLogRunner(store);
            Internals.get().setRunner(log, own);
            if (isShared) {
                own.start(log);
            }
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

    private void start(Log log) {
        final Thread started = Executors.defaultThreadFactory().newThread(() -> run(log));
        started.setName("tidemark-log-maintenance");
        started.setDaemon(true);
        thread = started;
        started.start();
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
        boolean isInterrupted = false;
        while (started.isAlive()) {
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
