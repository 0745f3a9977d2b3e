package io.tidemark.log.store;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.clean.CompactionPass;
import io.tidemark.log.clean.LogCleaner;
import io.tidemark.log.core.OpenLog;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the logs of a store in turn, one at a time, so that there is only one key map. Thread-safe; the monitor is
 * taken after the store's maintenance lock and before any flush lock.
 */
public final class StoreCleaner {
    private static final long CHECK_INTERVAL_MS = 1_000;
    /** Larger stores are checked less often, which bounds the idle CPU use. */
    private static final int LOGS_PER_INTERVAL = 500;

    private final long memoryBytes;
    private final long intervalMs;
    private long checkAtMs = Long.MIN_VALUE;
    private int turn;
    private volatile @Nullable Running running;
    private volatile long passBytes;

    private record Running(LogCleaner cleaner, CompactionPass pass) {}

    public StoreCleaner(LogStoreConfig config) {
        memoryBytes = config.cleanerMemoryBytes();
        intervalMs = Math.min(CHECK_INTERVAL_MS, config.retentionInterval().toMillis());
    }

    /** Starts a pass that is due, or runs one step of the current pass. Returns the number of work items. */
    public synchronized int run(List<OpenLog> logs, long nowMs) {
        final Running current = running;
        if (current == null) {
            return nowMs < checkAtMs ? 0 : beginNext(logs, nowMs);
        }
        try {
            if (!current.pass.step()) {
                stop(true);
            }
            passBytes = current.pass.reservedBytes();
        } catch (final IOException | RuntimeException | InternalError | OutOfMemoryError e) {
            running = null;
            try {
                current.pass.release(true);
            } finally {
                current.cleaner.retryLater(e, nowMs);
            }
        }
        return 1;
    }

    private int beginNext(List<OpenLog> logs, long nowMs) {
        int work = 0;
        for (int i = 0; i < logs.size(); i++) {
            turn = (turn + 1) % logs.size();
            final OpenLog log = logs.get(turn);
            if (!log.cleaner().isEnabled(nowMs)) {
                continue;
            }
            try {
                work += log.rollIfDue(false, nowMs);
                final CompactionPass pass = log.cleaner().begin(memoryBytes, 0);
                if (pass != null) {
                    passBytes = memoryBytes;
                    running = new Running(log.cleaner(), pass);
                    return work + 1;
                }
            } catch (final IOException | StorageException e) {
                log.cleaner().retryLater(e, nowMs);
            }
        }
        checkAtMs = nowMs + intervalMs * Math.max(1, logs.size() / LOGS_PER_INTERVAL);
        return work;
    }

    /** Returns the memory that the current pass may use. Does not wait for the pass. */
    public long reservedBytes() {
        return running == null ? 0 : passBytes;
    }

    /** Compacts a log on the calling thread, in place of the current pass. */
    public synchronized void compactNow(OpenLog log) {
        stop(true);
        log.compactNow(memoryBytes);
    }

    /** Ends the current pass, if any. Segments that it has replaced stay compacted. */
    public synchronized void stop(boolean deletesCopy) {
        final Running current = running;
        running = null;
        if (current != null) {
            current.pass.release(deletesCopy);
        }
    }
}
