package io.tidemark.broker.internal;

import io.tidemark.conductor.ConductorAgent;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogStore;
import io.tidemark.log.replica.StoreSpace;
import io.tidemark.log.replica.shared.LargestTopic;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.pipeline.context.DiskShortage;
import io.tidemark.wire.GroupsTopic;
import java.io.File;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the space of the data directory's file system. The maintenance thread reads it and publishes the result, so
 * that probes, metrics and lanes cannot hang on the disk.
 */
final class DiskSpace {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long FULL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long WARNING_INTERVAL_NS = TimeUnit.HOURS.toNanos(1);
    private static final int LOGS_PART = 5;
    private static final int DISK_PART = 10;
    private static final long DISK_PART_BYTES_MAX = 1L << 30;

    private final int brokerId;
    private final File directory;
    private final LogStore store;
    private final ConductorAgent conductor;
    private volatile StorageReport.Disk current = StorageReport.Disk.UNKNOWN;
    private volatile @Nullable DiskShortage shortage;
    private long readAtNs;
    private long warnAtNs;
    private boolean hasWarnedOfFull;

    DiskSpace(int brokerId, Path directory, LogStore store, ConductorAgent conductor, long nowNs) {
        this.brokerId = brokerId;
        this.directory = directory.toFile();
        this.store = store;
        this.conductor = conductor;
        this.warnAtNs = nowNs;
        read(nowNs);
    }

    /** Maintenance thread only. */
    void onTime(long nowNs) {
        DiskShortage last = shortage;
        boolean isFull = store.isLowOnSpace() || (last != null && last.isFull());
        if (nowNs - readAtNs >= (isFull ? FULL_INTERVAL_NS : INTERVAL_NS)) {
            read(nowNs);
            warn(nowNs);
        }
    }

    private void read(long nowNs) {
        readAtNs = nowNs;
        long capacity = directory.getTotalSpace();
        current = new StorageReport.Disk(capacity - directory.getFreeSpace(), directory.getUsableSpace(), capacity);
        StoreSpace space = store.replicas().space();
        shortage = space.isFull() || isNearlyFull(space, capacity) ? describe(space) : null;
    }

    /**
     * The used share of the disk would be no measure: a laptop that is 90% full has 100 GB for a broker with 1 GB. The
     * size of the logs tells how fast they grow, and the fixed part covers a disk that other programs fill.
     */
    static boolean isNearlyFull(StoreSpace space, long capacityBytes) {
        long fixedBytes = Math.min(DISK_PART_BYTES_MAX, capacityBytes / DISK_PART);
        return space.roomBytes() < Math.max(space.logBytes() / LOGS_PART, fixedBytes);
    }

    private DiskShortage describe(StoreSpace space) {
        Optional<LargestTopic> largest = store.replicas().largestTopic(name -> !name.startsWith(GroupsTopic.NAME));
        String figures = "freeBytes=" + current.freeBytes() + ", reserveBytes=" + space.reserveBytes() + ", logBytes="
                + space.logBytes()
                + largest.map(topic -> ", largestTopic=" + topic.name() + ", topicBytes=" + topic.sizeBytes())
                        .orElse("");
        String outside = space.roomBytes() + space.logBytes() < 0
                ? "deleting records cannot free enough, so free other space on the disk, enlarge it, or lower"
                        + " reserve.bytes"
                : "free space on the disk or enlarge it";
        Optional<TopicState> consumed = largest.flatMap(
                        topic -> conductor.image().topic(topic.name()))
                .filter(topic -> topic.config().deletesConsumed());
        Optional<SlowestGroup> slowest = consumed.flatMap(topic -> conductor.slowestGroup(topic.topicId()));
        return new DiskShortage(
                space.isFull(),
                largest.map(LargestTopic::name).orElse(""),
                slowest.map(SlowestGroup::group).orElse(""),
                figures + "; "
                        + consumed.map(topic -> groupAdvice(topic.name(), slowest) + ". Otherwise, ")
                                .orElse("")
                        + outside
                        + largest.map(topic -> ". To shrink the topic, " + remedy(topic))
                                .orElse(""));
    }

    /** Only a leader samples the groups. */
    private static String groupAdvice(String topic, Optional<SlowestGroup> slowest) {
        return slowest.map(group -> group.advice(topic))
                .orElse("the topic deletes only the records that have the age of its retention.consumed.ms, and that"
                        + " its groups have committed; run its consumers, of which 'tidemark topic describe " + topic
                        + " --long' names the slowest");
    }

    /** Names a call of {@code Admin} first, because the command line cannot reach a broker without a port. */
    private static String remedy(LargestTopic topic) {
        CleanupPolicy policy = topic.config().cleanupPolicy();
        if (policy.deletes()) {
            return "delete " + (topic.retentionBytes() == 0 ? "all its" : "its oldest") + " records, read or not, with"
                    + " Admin.alterTopic(\"" + topic.name() + "\", Map.of(\"retention.bytes\", \""
                    + topic.retentionBytes() + "\")) or 'tidemark topic alter " + topic.name()
                    + " --config retention.bytes=" + topic.retentionBytes() + "'. The broker's property"
                    + " retention.bytes does that for every topic without such a setting. The limit deletes later"
                    + " records too, until you remove it with an empty value or --reset retention.bytes";
        }
        return (policy.compacts() ? "send tombstones, lower its min.compaction.lag.ms, or " : "")
                + "delete records with Admin.deleteRecords or 'tidemark topic delete-records'";
    }

    /** Warns once an hour, and at once when a nearly full disk becomes full. */
    private void warn(long nowNs) {
        DiskShortage found = shortage;
        if (found != null && (nowNs - warnAtNs >= 0 || (found.isFull() && !hasWarnedOfFull))) {
            warnAtNs = nowNs + WARNING_INTERVAL_NS;
            hasWarnedOfFull = found.isFull();
            LOG.warn("{}", found.describe(brokerId));
        }
    }

    StorageReport.Disk current() {
        return current;
    }

    Optional<DiskShortage> shortage() {
        return Optional.ofNullable(shortage);
    }

    void addTo(SnapshotBuilder snapshot) {
        snapshot.add(MetricName.DISK_FREE_BYTES, current.freeBytes());
        snapshot.add(MetricName.DISK_CAPACITY_BYTES, current.capacityBytes());
    }
}
