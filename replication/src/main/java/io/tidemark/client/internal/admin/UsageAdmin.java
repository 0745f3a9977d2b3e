package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionUsage;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.PartitionId;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One admin call for what topics or brokers hold. A figure that no broker reports is null in the result. */
final class UsageAdmin {
    private final ClusterReader reader;
    private final ClusterDescription cluster;

    UsageAdmin(ClusterReader reader, ClusterDescription cluster) {
        this.reader = reader;
        this.cluster = cluster;
    }

    List<BrokerUsage> brokers(List<TopicDescription> topics) {
        final Set<Integer> live = liveBrokers();
        final Map<Integer, Integer> replicas = new TreeMap<>();
        live.forEach(id -> replicas.put(id, 0));
        topics.stream().flatMap(UsageAdmin::replicas).forEach(id -> replicas.merge(id, 1, Integer::sum));
        final Map<Integer, StorageReport> reports = reader.storage(live).get();
        return replicas.entrySet().stream()
                .map(broker -> {
                    final int id = broker.getKey();
                    return usage(id, live.contains(id), broker.getValue(), reports.get(id));
                })
                .toList();
    }

    private static BrokerUsage usage(int id, boolean isLive, int replicas, @Nullable StorageReport report) {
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

    private Set<Integer> liveBrokers() {
        return cluster.brokers().stream().map(BrokerDescription::id).collect(Collectors.toSet());
    }

    /** Returns the broker of each replica, including those that a reassignment is adding. */
    private static Stream<Integer> replicas(TopicDescription topic) {
        return topic.partitions().stream()
                .flatMap(partition -> Stream.concat(partition.assignment().stream(), partition.adding().stream())
                        .distinct());
    }

    List<TopicUsage> topics(List<TopicDescription> topics) {
        final Set<Integer> brokers = liveBrokers();
        brokers.retainAll(topics.stream().flatMap(UsageAdmin::replicas).collect(Collectors.toSet()));
        // These requests run beside those for the offsets, so that a silent broker costs only one timeout.
        final Supplier<Map<Integer, StorageReport>> storage = reader.storage(brokers);
        final Map<PartitionId, TopicPartition> names = online(cluster, topics);
        final ClusterReader.Progress<PartitionId> progress = reader.progress(names);
        final RecordTimes<PartitionId> times = new RecordTimes<>();
        progress.highWatermarks().forEach((id, end) -> {
            if (end > progress.logStart(id)) {
                times.wantLast(id, end);
            }
        });
        reader.read(times, names::get);
        final Map<Integer, StorageReport> reports = new TreeMap<>(storage.get());
        return topics.stream()
                .map(topic -> new TopicUsage(
                        topic,
                        topic.partitions().stream()
                                .map(partition -> usage(topic, partition, reports, progress, times))
                                .toList(),
                        retention(topic, TopicConfig.RETENTION_MS, reports, StorageReport::retentionMs),
                        retention(topic, TopicConfig.RETENTION_BYTES, reports, StorageReport::retentionBytes)))
                .toList();
    }

    /** Returns the partitions that have a live leader. */
    static Map<PartitionId, TopicPartition> online(ClusterDescription cluster, List<TopicDescription> topics) {
        final Map<PartitionId, TopicPartition> names = new HashMap<>();
        for (TopicDescription topic : topics) {
            topic.partitions().stream()
                    .filter(partition -> !cluster.isOffline(partition))
                    .map(PartitionDescription::partition)
                    .forEach(number -> names.put(
                            new PartitionId(topic.topicId(), number), new TopicPartition(topic.name(), number)));
        }
        return names;
    }

    private static PartitionUsage usage(
            TopicDescription topic,
            PartitionDescription partition,
            Map<Integer, StorageReport> reports,
            ClusterReader.Progress<PartitionId> progress,
            RecordTimes<PartitionId> times) {
        final PartitionId id = new PartitionId(topic.topicId(), partition.partition());
        final Map<Integer, Long> sizes = new TreeMap<>();
        reports.forEach((broker, report) -> {
            final Long size = report.sizes().get(id);
            if (size != null) {
                sizes.put(broker, size);
            }
        });
        final Long end = progress.highWatermarks().get(id);
        final long timestamp = times.lastTimestamp(id);
        return new PartitionUsage(
                partition.partition(),
                end == null ? null : progress.logStart(id),
                end,
                sizes.get(partition.leader()),
                Collections.unmodifiableMap(sizes),
                timestamp < 0 ? null : Instant.ofEpochMilli(timestamp),
                end != null && (end == progress.logStart(id) || times.recordEnd(id) != RecordTimes.NONE));
    }

    /** Without a setting of its own, a partition keeps records for the longest default among its brokers (R36). */
    private static @Nullable Long retention(
            TopicDescription topic,
            String key,
            Map<Integer, StorageReport> reports,
            ToLongFunction<StorageReport> brokerDefault) {
        final Map<String, String> settings = topic.settings();
        if (!settings.getOrDefault(TopicConfig.CLEANUP_POLICY, TopicConfig.DELETE)
                .contains(TopicConfig.DELETE)) {
            return TopicConfig.NO_LIMIT;
        }
        final String own = settings.get(key);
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
}
