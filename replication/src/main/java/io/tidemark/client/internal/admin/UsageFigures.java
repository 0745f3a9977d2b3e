package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerUsage;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionUsage;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.text.Cells;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the figures of topics and brokers from what the brokers replied, for {@code Admin}, the command line and the
 * status page. A figure that no broker has reported is null.
 *
 * @param reports by broker id
 * @param lastTimestamps as from {@link RecordTimes#lastTimestamps}
 */
public record UsageFigures(
        Map<Integer, StorageReport> reports,
        ClusterReader.Progress<PartitionId> progress,
        Map<PartitionId, Long> lastTimestamps) {
    public TopicUsage topic(TopicDescription topic) {
        return new TopicUsage(
                topic,
                topic.partitions().stream()
                        .map(partition -> partition(topic, partition))
                        .toList(),
                retention(topic, TopicConfig.RETENTION_MS, StorageReport::retentionMs),
                retention(topic, TopicConfig.RETENTION_BYTES, StorageReport::retentionBytes));
    }

    public PartitionUsage partition(TopicDescription topic, PartitionDescription partition) {
        final PartitionId id = new PartitionId(topic.topicId(), partition.partition());
        final Map<Integer, Long> sizes = new TreeMap<>();
        reports.forEach((broker, report) -> {
            final Long size = report.sizes().get(id);
            if (size != null) {
                sizes.put(broker, size);
            }
        });
        final Long end = progress.highWatermarks().get(id);
        // The timestamps can be older than the offsets.
        final Long timestamp = end == null ? null : lastTimestamps.get(id);
        return new PartitionUsage(
                partition.partition(),
                end == null ? null : progress.logStart(id),
                end,
                sizes.get(partition.leader()),
                Collections.unmodifiableMap(sizes),
                timestamp == null || timestamp < 0 ? null : Instant.ofEpochMilli(timestamp),
                timestamp != null);
    }

    /** Without a setting of its own, a partition keeps records for the longest default among its brokers (R36). */
    private @Nullable Long retention(TopicDescription topic, String key, ToLongFunction<StorageReport> brokerDefault) {
        if (!cleanupPolicy(topic).contains(TopicConfig.DELETE)) {
            return TopicConfig.NO_LIMIT;
        }
        final String own = topic.settings().get(key);
        if (own != null) {
            return Long.valueOf(own);
        }
        return replicas(topic)
                .map(reports::get)
                .filter(Objects::nonNull)
                .map(brokerDefault::applyAsLong)
                .max(Long::compare)
                .map(limit -> limit == Long.MAX_VALUE ? TopicConfig.NO_LIMIT : limit)
                .orElse(null);
    }

    static Stream<Integer> replicas(TopicDescription topic) {
        return topic.partitions().stream().flatMap(UsageFigures::replicas);
    }

    /** Returns the broker of each replica, including those that a reassignment is adding. */
    public static Stream<Integer> replicas(PartitionDescription partition) {
        return Stream.concat(partition.assignment().stream(), partition.adding().stream())
                .distinct();
    }

    /** Describes a retention, as in {@code 7d, 1.0 GiB per partition}. */
    public static @Nullable String retentionText(TopicUsage usage) {
        Long ms = usage.retentionMs();
        Long bytes = usage.retentionBytes();
        if (ms == null) {
            return null;
        }
        StringJoiner limits = new StringJoiner(", ").setEmptyValue("no limit");
        if (cleanupPolicy(usage.topic()).contains(TopicConfig.COMPACT)) {
            limits.add("compact");
        }
        Map<String, String> settings = usage.topic().settings();
        if (TopicConfig.deletesConsumed(settings)) {
            long ageMs = Long.parseLong(settings.getOrDefault(TopicConfig.RETENTION_CONSUMED_MS, "0"));
            limits.add(
                    ageMs == 0
                            ? "until consumed"
                            : "until consumed and " + Cells.time(Duration.ofMillis(ageMs)) + " old");
        }
        if (ms >= 0 && ms < Long.MAX_VALUE) {
            limits.add(Cells.time(Duration.ofMillis(ms)));
        }
        if (bytes == null) {
            limits.add("default size limit");
        } else if (bytes >= 0 && bytes < Long.MAX_VALUE) {
            limits.add(Cells.size(bytes) + " per partition");
        }
        return limits.toString();
    }

    public static String cleanupPolicy(TopicDescription topic) {
        return topic.settings().getOrDefault(TopicConfig.CLEANUP_POLICY, TopicConfig.DELETE);
    }

    static BrokerUsage broker(int id, boolean isLive, int replicas, @Nullable StorageReport report) {
        if (report == null) {
            return new BrokerUsage(id, isLive, replicas, null, null, null, null, null);
        }
        final StorageReport.Disk disk = report.disk();
        return new BrokerUsage(
                id,
                isLive,
                replicas,
                report.logBytes(),
                disk.isKnown() ? disk.usedBytes() : null,
                disk.isKnown() ? disk.freeBytes() : null,
                disk.isKnown() ? disk.capacityBytes() : null,
                report.kafkaAddress());
    }

    /** Rounds up, as {@code df} does. */
    public static int percentFull(long usedBytes, long freeBytes) {
        return (int) Math.ceil(100.0 * usedBytes / (usedBytes + freeBytes));
    }
}
