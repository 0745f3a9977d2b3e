package io.tidemark.broker.internal;

import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Caches the space of a file system, so that a snapshot of the metrics cannot hang on it. */
final class DiskSpace {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final File directory;
    private volatile StorageReport.Disk current = StorageReport.Disk.UNKNOWN;
    private long readAtNs;

    DiskSpace(Path directory, long nowNs) {
        this.directory = directory.toFile();
        read(nowNs);
    }

    /** Maintenance thread only. */
    void onTime(long nowNs) {
        if (nowNs - readAtNs >= INTERVAL_NS) {
            read(nowNs);
        }
    }

    private void read(long nowNs) {
        readAtNs = nowNs;
        long capacity = directory.getTotalSpace();
        current = new StorageReport.Disk(capacity - directory.getFreeSpace(), directory.getUsableSpace(), capacity);
    }

    StorageReport.Disk current() {
        return current;
    }

    void addTo(SnapshotBuilder snapshot) {
        snapshot.add(MetricName.DISK_FREE_BYTES, current.freeBytes());
        snapshot.add(MetricName.DISK_CAPACITY_BYTES, current.capacityBytes());
    }
}
