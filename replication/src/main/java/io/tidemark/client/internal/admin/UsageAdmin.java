package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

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
        topics.stream().flatMap(UsageFigures::replicas).forEach(id -> replicas.merge(id, 1, Integer::sum));
        final Map<Integer, StorageReport> reports = reader.storage(live).get();
        return replicas.entrySet().stream()
                .map(broker -> {
                    final int id = broker.getKey();
                    return UsageFigures.broker(id, live.contains(id), broker.getValue(), reports.get(id));
                })
                .toList();
    }

    private Set<Integer> liveBrokers() {
        return cluster.brokers().stream().map(BrokerDescription::id).collect(Collectors.toSet());
    }

    List<TopicUsage> topics(List<TopicDescription> topics) {
        final Set<Integer> brokers = liveBrokers();
        brokers.retainAll(topics.stream().flatMap(UsageFigures::replicas).collect(Collectors.toSet()));
        // These requests run beside those for the offsets, so that a silent broker costs only one timeout.
        final Supplier<Map<Integer, StorageReport>> storage = reader.storage(brokers);
        final Map<PartitionId, TopicPartition> names = online(cluster, topics);
        final ClusterReader.Progress<PartitionId> progress = reader.progress(names);
        final RecordTimes<PartitionId> times = new RecordTimes<>();
        times.wantLast(progress);
        reader.read(times, names::get);
        final UsageFigures figures = new UsageFigures(storage.get(), progress, times.lastTimestamps(progress));
        return topics.stream().map(figures::topic).toList();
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
}
