package io.tidemark.log.store;

import io.tidemark.log.LogConfig;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.runtime.Scheduler;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/** Warns once if the application does not run the maintenance that a log's settings need. Thread-safe. */
public final class MaintenanceReminder {
    private static final long DELAY_NS = 3_000_000_000L;

    private final Scheduler scheduler;
    private final Path directory;
    private final AtomicBoolean isSettled = new AtomicBoolean();
    private final Job job;
    private boolean hasWaited;

    public MaintenanceReminder(Scheduler scheduler, Path directory) {
        this.scheduler = scheduler;
        this.directory = directory;
        job = scheduler.add(MaintenanceReminder.class, this::run);
        scheduler.wake(job);
    }

    /** The default retention does not count, because the caller has not asked for it. */
    public static boolean needsMaintenance(LogConfig config) {
        final boolean hasAgeLimit = !config.retentionAge().equals(LogConfig.FOREVER)
                && !config.retentionAge().equals(LogConfig.defaults().retentionAge());
        return config.flushRecords() != LogConfig.UNLIMITED
                || !config.flushInterval().equals(LogConfig.FOREVER)
                || config.cleanupPolicy().compacts()
                || (config.cleanupPolicy().deletes()
                        && (hasAgeLimit || config.retentionBytes() != LogConfig.UNLIMITED));
    }

    private long run() {
        if (hasWaited) {
            close();
        }
        hasWaited = true;
        return DELAY_NS;
    }

    public void onMaintenance() {
        isSettled.set(true);
    }

    /** Warns now, unless maintenance has run. */
    public void close() {
        scheduler.cancel(job);
        if (!isSettled.getAndSet(true)) {
            Warnings.ofLog("Log.open(dir, config) runs no maintenance and maintain() has not been called, so flush,"
                    + " retention and compaction settings have no effect: directory=" + directory
                    + "; use Log.openShared, or Log.openSingleWriter and call maintain() regularly");
        }
    }
}
