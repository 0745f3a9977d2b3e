package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The brokers and all partitions, including the internal ones, from one metadata reply. Immutable. */
final class ClusterLayout {
    private final ClusterDescription cluster;
    private final Map<String, TopicDescription> topics = new TreeMap<>();
    private final Set<Integer> running;

    ClusterLayout(ClusterDescription cluster, List<TopicDescription> all) {
        this.cluster = cluster;
        all.forEach(topic -> topics.put(topic.name(), topic));
        running = cluster.brokers().stream()
                .filter(broker -> !broker.leaving())
                .map(BrokerDescription::id)
                .collect(Collectors.toSet());
    }

    List<TopicDescription> topics() {
        return List.copyOf(topics.values());
    }

    @Nullable
    TopicDescription topic(String name) {
        return topics.get(name);
    }

    Stream<PartitionDescription> partitions() {
        return topics.values().stream().flatMap(topic -> topic.partitions().stream());
    }

    Set<Integer> running() {
        return running;
    }

    /** Returns the brokers that may get replicas. */
    List<BrokerDescription> eligible(Set<Integer> drained) {
        return cluster.brokers().stream()
                .filter(broker -> !broker.leaving() && !drained.contains(broker.id()))
                .toList();
    }

    boolean isOffline(PartitionDescription partition) {
        return cluster.isOffline(partition);
    }

    List<Integer> down(Stream<Integer> brokers) {
        return brokers.filter(broker -> !running.contains(broker))
                .distinct()
                .sorted()
                .toList();
    }
}
