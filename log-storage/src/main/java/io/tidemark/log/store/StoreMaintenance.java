package io.tidemark.log.store;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.WallClockHistory;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.state.StoreContext;
import io.tidemark.log.write.LogFileCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;

/** One cycle of a store's maintenance, log by log and for the directory as a whole. Maintenance thread only. */
public final class StoreMaintenance {
    private static final long WARNING_INTERVAL_MS = 60_000;
    /** The longest pause while logs change or work is pending. */
    private static final long BUSY_PAUSE_MS = 100;
    /** For so long after a change, more are expected. */
    private static final long BUSY_MS = 1_000;
    /** A shared log that was not written for so long releases its mapping and its file. */
    private static final long IDLE_MS = 30_000;
    /** Of many logs, most are written once after they are opened. A store that writes again waits for longer. */
    private static final long FIRST_IDLE_MS = 3_000;

    private static final int MANY_WRITERS = 16;
    /** A store that is closed at once is spared a background checkpoint. */
    private static final long FIRST_CHECKPOINT_MS = 100;

    private final StoreContext context;
    private final OpenWriters writers;
    private final StoreFlusher flusher;
    private final StoreRetention retention;
    private final StoreMetadata storeMetadata;
    private final LogRemoval removal;
    private final StoreScrubber scrubber;
    private final ChangedLogs changed = new ChangedLogs();
    private final Path directory;
    private final long retentionIntervalMs;
    private volatile long flushesSelectedMs;
    private long nextWarningMs = Long.MIN_VALUE;
    private long checkpointsFromMs = Long.MIN_VALUE;
    private boolean hasParkedIdle;

    public StoreMaintenance(
            StoreContext context,
            OpenWriters writers,
            LogStoreConfig config,
            StoreMetadata storeMetadata,
            LogRemoval removal,
            StoreScrubber scrubber) {
        this.context = context;
        this.flusher = new StoreFlusher(config.flushBytes());
        this.writers = writers;
        this.retention = new StoreRetention(
                storeMetadata.offsets(), config, context.owner().sizeLimit(), context.clock());
        this.storeMetadata = storeMetadata;
        this.removal = removal;
        this.scrubber = scrubber;
        this.directory = storeMetadata.directory();
        retentionIntervalMs = config.retentionInterval().toMillis();
    }

    /** Thread-safe. */
    public void flushOn(Executor executor) {
        flusher.flushOn(executor);
    }

    /** Starts the flushes that are due, in place of a cycle that is late. Thread-safe. */
    void startFlushes(List<OpenLog> all) {
        if (!context.ownership().hasEnded()) {
            final long nowMs = clock().nowMs();
            flusher.startScheduled(all, nowMs);
            flusher.run(all, all, nowMs);
        }
    }

    /** Starts the background flushes that are due, unless a cycle has just looked for them. Thread-safe. */
    public int startLateFlushes(OpenLogs open) {
        final long nowMs = clock().nowMs();
        if (nowMs - flushesSelectedMs < BUSY_PAUSE_MS || context.ownership().hasEnded()) {
            return 0;
        }
        final List<OpenLog> all = open.all();
        return flusher.run(all, all, nowMs);
    }

    StoreClock clock() {
        return context.clock();
    }

    Path directory() {
        return directory;
    }

    /** Runs each flush as a job, and calls a listener when a log changes. The caller holds the maintenance lock. */
    void watch(Executor flushes, Runnable onChange) {
        flusher.flushEachOn(flushes);
        changed.watch(onChange);
        checkpointsFromMs = clock().nowMs() + FIRST_CHECKPOINT_MS;
    }

    /**
     * Returns how long maintenance of a watched store may pause, unless a log changes. The pause grows with the time
     * since the last change. An idle store is checked only for retention.
     */
    long pauseMaxMs(List<OpenLog> logs, long nowMs) {
        final long quietMs = nowMs - changed.changedMs();
        long pauseMs = Math.min(retentionIntervalMs, scrubber.pauseMaxMs());
        if (quietMs < BUSY_MS || context.reserve().isLow()) {
            pauseMs = 0;
        } else if (removal.pending() > 0 || !context.cleanup().isEmpty()) {
            pauseMs = Math.min(pauseMs, BUSY_MS);
        }
        pauseMs = Math.max(BUSY_PAUSE_MS, Math.min(pauseMs, quietMs));
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            if (!log.isFailed()) {
                final boolean isIdle =
                        (hasParkedIdle || quietMs >= IDLE_MS) && !log.active().isWriting();
                final long checkMs = isIdle
                        ? Long.MAX_VALUE
                        : Math.max(log.active().fileCheck().dueMs(), nowMs + BUSY_PAUSE_MS);
                pauseMs = Math.min(pauseMs, Math.min(checkMs, log.flusher().flushDueMs()) - nowMs);
            }
        }
        return Math.max(1, pauseMs);
    }

    /** Whether a log has changed so lately that maintenance keeps polling, which spares appends waking it. */
    boolean isBusy(long nowMs) {
        return nowMs - changed.changedMs() < BUSY_MS;
    }

    /** Runs a cycle. A log whose disk fails is failed, the others continue. */
    public int run(OpenLogs open, StoreMemory memory, long nowMs) {
        final List<OpenLog> all = open.all();
        final List<OpenLog> logs = changed.select(all, nowMs);
        final boolean checksAll = logs.size() == all.size();
        final int closedSegmentsMax = Math.max(1, LogFileCheck.CLOSED_SEGMENTS_MAX / Math.max(1, all.size()));
        int work = context.ownership().hasEnded() ? 0 : flusher.startScheduled(logs, nowMs);
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            try {
                log.checkFiles(nowMs, closedSegmentsMax);
                work += log.maintain(nowMs);
            } catch (final IOException | RuntimeException e) {
                log.fail(e);
            } catch (final InternalError e) {
                // The JVM may report a mapped memory fault late, so it may belong to the previous log.
                log.fail(e);
                if (i > 0) {
                    logs.get(i - 1).fail(e);
                }
            }
        }
        if (context.ownership().hasEnded()) {
            return work;
        }
        flushesSelectedMs = nowMs;
        work += flusher.run(all, logs, nowMs);
        if (checksAll || writers.mayExceedLimit()) {
            work += writers.park(all, context.reserve().isLow(), nowMs);
        }
        work += checksAll ? memory.run(all, nowMs) : 0;
        if (checksAll && changed.isWatched()) {
            work += parkIdle(all, memory, nowMs);
        }
        if (context.reserve().isLow()) {
            context.reserve().refresh();
        }
        try {
            work += retention.run(all, logs, nowMs);
            work += context.cleanup().run(directory);
            if (checksAll && nowMs >= checkpointsFromMs) {
                work += storeMetadata.offsets().writeRecoveryPoints(open);
            }
            storeMetadata.checkpointClock(WallClockHistory.NOTED_MS);
        } catch (final NoDescriptorException e) {
            // Retried in a later cycle. Not logged, because initializing a logger opens files.
        } catch (final StorageException e) {
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
        } catch (final IOException e) {
            // Durability does not depend on this work, but the shutdown no longer counts as clean.
            storeMetadata.markUnclean();
            warn(e, nowMs);
        }
        return work + removal.run() + scrubber.run(all, nowMs);
    }

    private int parkIdle(List<OpenLog> logs, StoreMemory memory, long nowMs) {
        final long idleMs = !hasParkedIdle && memory.writers() > MANY_WRITERS ? FIRST_IDLE_MS : IDLE_MS;
        final int parked = writers.parkIdle(logs, nowMs - (memory.hasTooManyWriters() ? BUSY_MS : idleMs));
        hasParkedIdle |= parked > 0;
        return parked;
    }

    private void warn(IOException cause, long nowMs) {
        if (nowMs >= nextWarningMs && !context.ownership().hasEnded()) {
            nextWarningMs = nowMs + WARNING_INTERVAL_MS;
            Warnings.ofStore("cannot write a checkpoint or delete old segments: directory=" + directory + ", cause="
                    + cause + "; " + Denials.adviceFor(cause));
        }
    }
}
