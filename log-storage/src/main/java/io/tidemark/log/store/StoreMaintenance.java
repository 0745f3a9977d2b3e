package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.LogStore;
import io.tidemark.log.core.LogMaintenance;
import io.tidemark.log.core.StoreContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** One duty cycle of a store's maintenance, log by log and for the folder as a whole. The maintenance thread. */
public final class StoreMaintenance {
    private static final long WARNING_INTERVAL_MS = 60_000;

    private final StoreContext context;
    private final OpenWriters writers;
    private final StoreRetention retention;
    private final StoreMetadata ledger;
    private final LogRemoval removal;
    private final StoreScrubber scrubber;
    private final Path directory;
    private long nextWarningMs = Long.MIN_VALUE;

    public StoreMaintenance(
            StoreContext context,
            OpenWriters writers,
            StoreRetention retention,
            StoreMetadata ledger,
            LogRemoval removal,
            StoreScrubber scrubber) {
        this.context = context;
        this.writers = writers;
        this.retention = retention;
        this.ledger = ledger;
        this.removal = removal;
        this.scrubber = scrubber;
        this.directory = ledger.directory();
    }

    /**
     * Runs a cycle. A log whose disk fails is failed, the others go on.
     *
     * @param open the logs
     * @param nowMs the time, on the store's clock
     * @return the number of things done
     */
    public int run(OpenLogs open, long nowMs) {
        final List<Log> logs = open.all();
        int work = 0;
        for (int i = 0; i < logs.size(); i++) {
            final Log log = logs.get(i);
            try {
                work += LogMaintenance.of(log).run(nowMs);
            } catch (final IOException | RuntimeException e) {
                LogMaintenance.of(log).fail(e);
            } catch (final InternalError e) {
                // A page behind a mapping cannot be had. The JVM may throw that later than the access, so
                // that it may have been the log before.
                LogMaintenance.of(log).fail(e);
                if (i > 0) {
                    LogMaintenance.of(logs.get(i - 1)).fail(e);
                }
            }
        }
        work += writers.park(logs);
        if (context.reserve().isLow()) {
            context.reserve().refresh();
        }
        try {
            work += retention.run(logs, nowMs);
            work += context.dying().run(directory);
            work += ledger.offsets().writeRecoveryPoints(open);
            ledger.noteClock();
        } catch (final IOException e) {
            // None of it is needed for what was promised. The ledger remembers that this run may not end as a clean
            // one.
            ledger.spoil();
            warn(e, nowMs);
        }
        return work + removal.run() + scrubber.run(logs, nowMs);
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
