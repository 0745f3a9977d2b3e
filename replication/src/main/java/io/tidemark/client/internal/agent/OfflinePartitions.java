package io.tidemark.client.internal.agent;

import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.text.LogText;
import io.tidemark.wire.AdminSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Gives each offline partition of a metadata reply its reason. */
final class OfflinePartitions {
    private OfflinePartitions() {}

    /** Moves the reasons from the topic's settings, in which a reply has them. */
    static TopicDescription explain(TopicDescription topic, ClusterDescription cluster) {
        if (topic.partitions().stream().noneMatch(cluster::isOffline)) {
            return topic;
        }
        final Map<String, String> settings = new TreeMap<>();
        final Map<String, String> reasons = new HashMap<>();
        topic.settings().forEach((key, value) -> {
            if (key.startsWith(AdminSettings.OFFLINE_PREFIX)) {
                final String reason = LogText.escape(value);
                Stream.of(key.substring(AdminSettings.OFFLINE_PREFIX.length()).split(",", -1))
                        .forEach(number -> reasons.put(number, reason));
            } else {
                settings.put(key, value);
            }
        });
        // A broker leaves out the reason while a replica is electable.
        final String pending = ClusterImage.pendingElection(
                cluster.brokers().stream().anyMatch(broker -> broker.id() == cluster.controller()));
        final List<PartitionDescription> partitions = topic.partitions().stream()
                .map(partition -> {
                    if (!cluster.isOffline(partition)) {
                        return partition;
                    }
                    return with(partition, reasons.getOrDefault(Integer.toString(partition.partition()), pending));
                })
                .toList();
        return new TopicDescription(topic.name(), topic.topicId(), partitions, settings, topic.isGrowing());
    }

    private static PartitionDescription with(PartitionDescription partition, String reason) {
        return new PartitionDescription(
                partition.partition(),
                partition.leader(),
                partition.leaderIncarnation(),
                partition.leaderEpoch(),
                partition.partitionEpoch(),
                partition.isr(),
                partition.elr(),
                partition.assignment(),
                partition.minIsr(),
                partition.durability(),
                partition.adding(),
                partition.removing(),
                reason);
    }
}
