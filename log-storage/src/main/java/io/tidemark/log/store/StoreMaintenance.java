package io.tidemark.log.store;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.state.StoreContext;
import io.tidemark.log.write.LogFileCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;

/** One cycle of a store's maintenance, log by log and for the directory as a whole. Maintenance thread only. */
public final class StoreMaintenance {
    private static final long WARNING_INTERVAL_MS = 60_000;

    private final StoreContext context;
    private final OpenWriters writers;
    private final StoreFlusher flusher;
    private final StoreRetention retention;
    private final StoreMetadata storeMetadata;
    private final LogRemoval removal;
    private final StoreScrubber scrubber;
    private final ChangedLogs changed = new ChangedLogs();
    private final Path directory;
    private long nextWarningMs = Long.MIN_VALUE;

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
                storeMetadata.offsets(),
                config,
                context.owner().sizeLimit(),
                context.clock().nowMs());
        this.storeMetadata = storeMetadata;
        this.removal = removal;
        this.scrubber = scrubber;
        this.directory = storeMetadata.directory();
    }

    /** Thread-safe. */
    public void flushOn(Executor executor) {
        flusher.flushOn(executor);
    }

    /** Runs a cycle. A log whose disk fails is failed, the others continue. */
    public int run(OpenLogs open, StoreMemory memory, long nowMs) {
        final List<OpenLog> all = open.all();
        final List<OpenLog> logs = changed.select(all, nowMs);
        final boolean checksAll = logs.size() == all.size();
        final int closedSegmentsMax = Math.max(1, LogFileCheck.CLOSED_SEGMENTS_MAX / Math.max(1, all.size()));
        int work = 0;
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
        work += flusher.run(all, logs, nowMs);
        if (checksAll || writers.mayExceedLimit()) {
            work += writers.park(all, context.reserve().isLow(), nowMs);
        }
        work += checksAll ? memory.run(all, nowMs) : 0;
        if (context.reserve().isLow()) {
            context.reserve().refresh();
        }
        try {
            work += retention.run(all, logs, nowMs);
            work += context.cleanup().run(directory);
            if (checksAll) {
                work += storeMetadata.offsets().writeRecoveryPoints(open);
            }
            storeMetadata.checkpointClock();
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

    private void warn(IOException cause, long nowMs) {
        if (nowMs >= nextWarningMs && !context.ownership().hasEnded()) {
            nextWarningMs = nowMs + WARNING_INTERVAL_MS;
            System.getLogger(LoggerNames.STORE)
                    .log(
                            System.Logger.Level.WARNING,
                            "cannot write a checkpoint or delete old segments: directory=" + directory + ", cause="
                                    + cause + "; check the disk");
        }
    }
}
