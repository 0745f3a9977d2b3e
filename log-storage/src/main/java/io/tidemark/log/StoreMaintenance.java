package io.tidemark.log;

import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.DeferredFileCleanup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** One duty cycle of a store's maintenance, log by log and for the folder as a whole. The maintenance thread. */
final class StoreMaintenance {
    private static final long WARNING_INTERVAL_MS = 60_000;

    private final Parts parts;
    private final Path directory;
    private long nextWarningMs = Long.MIN_VALUE;

    /**
     * What a cycle goes through.
     *
     * @param writers bounds the open writers
     * @param reserve of the disk
     * @param retention deletes what need not be kept
     * @param dying files that wait for their last lease
     * @param ledger of the store
     * @param removal folders of deleted logs
     * @param scrubber checks closed segments again
     */
    record Parts(
            OpenWriters writers,
            DiskReserve reserve,
            StoreRetention retention,
            DeferredFileCleanup dying,
            StoreMetadata ledger,
            LogRemoval removal,
            StoreScrubber scrubber) {}

    /**
     * The maintenance of a store.
     *
     * @param parts of the store
     * @param directory the data folder
     */
    StoreMaintenance(Parts parts, Path directory) {
        this.parts = parts;
        this.directory = directory;
    }

    /**
     * Runs a cycle. A log whose disk fails is failed, the others go on.
     *
     * @param open the logs
     * @param nowMs the time, on the store's clock
     * @return the number of things done
     */
    int run(OpenLogs open, long nowMs) {
        final List<Log> logs = open.all();
        int work = 0;
        for (int i = 0; i < logs.size(); i++) {
            final Log log = logs.get(i);
            try {
                work += log.maintenance().run(nowMs);
            } catch (final IOException | RuntimeException e) {
                log.maintenance().fail(e);
            } catch (final InternalError e) {
                // A page behind a mapping cannot be had. The JVM may throw that later than the access, so
                // that it may have been the log before.
                log.maintenance().fail(e);
                if (i > 0) {
                    logs.get(i - 1).maintenance().fail(e);
                }
            }
        }
        work += parts.writers.park(logs);
        if (parts.reserve.isLow()) {
            parts.reserve.refresh();
        }
        try {
            work += parts.retention.run(logs, nowMs);
            work += parts.dying.run(directory);
            work += parts.ledger.offsets().writeRecoveryPoints(open);
            parts.ledger.noteClock();
        } catch (final IOException e) {
            // None of it is needed for what was promised. The ledger remembers that this run may not end as a clean
            // one.
            parts.ledger.spoil();
            warn(e, nowMs);
        }
        return work + parts.removal.run() + parts.scrubber.run(logs, nowMs);
    }

    private void warn(IOException cause, long nowMs) {
        if (nowMs >= nextWarningMs) {
            nextWarningMs = nowMs + WARNING_INTERVAL_MS;
            System.getLogger(LogStore.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            "cannot write a checkpoint or delete old segments: directory=" + directory + ", cause="
                                    + cause + "; check the disk");
        }
    }
}
