package io.tidemark.client.internal.agent;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.wire.PartitionLanes;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster metadata, published by the client thread.
 *
 * <p>Metadata never regresses: the partition state with the higher (leader epoch, partition epoch) wins, and a topic id
 * that has been replaced is not accepted again.
 */
public final class MetadataSnapshot {
    public static final MetadataSnapshot EMPTY =
            new MetadataSnapshot(new ClusterDescription("", -1, -1, List.of()), Map.of(), Map.of());

    /** The maximum number of replaced ids remembered per topic name. */
    private static final int FORMER_IDS_MAX = 16;

    private final ClusterDescription cluster;
    private final Map<String, TopicDescription> topics;
    private final Map<String, Set<UUID>> formerIds;
    private final List<HostPort> addresses;

    private MetadataSnapshot(
            ClusterDescription cluster, Map<String, TopicDescription> topics, Map<String, Set<UUID>> formerIds) {
        this.cluster = cluster;
        this.topics = topics;
        this.formerIds = formerIds;
        this.addresses = cluster.brokers().stream()
                .map(broker -> new HostPort(broker.host(), broker.port()))
                .toList();
    }

    MetadataSnapshot without(String topic) {
        final Map<String, TopicDescription> otherTopics = new HashMap<>(topics);
        final Map<String, Set<UUID>> otherIds = new HashMap<>(formerIds);
        otherTopics.remove(topic);
        otherIds.remove(topic);
        return new MetadataSnapshot(cluster, otherTopics, otherIds);
    }

    public ClusterDescription cluster() {
        return cluster;
    }

    List<HostPort> addresses() {
        return addresses;
    }

    /** Returns the topic, or null if it is unknown. */
    public @Nullable TopicDescription topic(String name) {
        return topics.get(name);
    }

    /** Returns a broker's address, or null if the id is -1 or the broker is not live. */
    public @Nullable HostPort address(int broker) {
        for (int i = 0; i < addresses.size(); i++) {
            if (cluster.brokers().get(i).id() == broker) {
                return addresses.get(i);
            }
        }
        return null;
    }

    /** Returns whether the broker is live at an address other than the given one. */
    public boolean isElsewhere(int broker, HostPort address) {
        final HostPort current = address(broker);
        return current != null && !current.equals(address);
    }

    /** Returns the partition's leader, or -1 if none is known. */
    int leader(String topic, int partition) {
        final TopicDescription known = topics.get(topic);
        return known == null || partition >= known.partitions().size()
                ? -1
                : known.partitions().get(partition).leader();
    }

    /** Returns why the partition is offline, as a clause to append to an error; empty if it is not. */
    public String offlineClause(String topic, int partition) {
        final TopicDescription known = topics.get(topic);
        final String reason = known == null || partition >= known.partitions().size()
                ? ""
                : known.partitions().get(partition).offlineReason();
        return reason.isEmpty() ? "" : "; the partition is offline: " + reason;
    }

    /** Returns 0 for an unknown topic. */
    public int partitionCount(String topic) {
        final TopicDescription known = topics.get(topic);
        return known == null ? 0 : known.partitions().size();
    }

    /** Returns the partition's lane on a broker; 0 if the broker is unknown. */
    public int lane(int broker, UUID topicId, int partition) {
        for (BrokerDescription known : cluster.brokers()) {
            if (known.id() == broker) {
                return PartitionLanes.laneOf(
                        topicId.getMostSignificantBits(), topicId.getLeastSignificantBits(), partition, known.lanes());
            }
        }
        return 0;
    }

    /** Returns a snapshot with the updates merged in. An older controller epoch does not replace a newer one. */
    public MetadataSnapshot with(ClusterDescription newCluster, Collection<TopicDescription> updates) {
        final Map<String, TopicDescription> merged = new HashMap<>(topics);
        final Map<String, Set<UUID>> former = new HashMap<>(formerIds);
        for (TopicDescription topic : updates) {
            final TopicDescription known = merged.get(topic.name());
            if (known == null || known.topicId().equals(topic.topicId())) {
                merged.put(topic.name(), known == null ? topic : newer(known, topic));
            } else if (!former.getOrDefault(topic.name(), Set.of()).contains(topic.topicId())) {
                merged.put(topic.name(), topic);
                former.put(topic.name(), remember(former.get(topic.name()), known.topicId()));
            }
        }
        final boolean older = newCluster.controllerEpoch() < cluster.controllerEpoch();
        final ClusterDescription heard = older
                ? new ClusterDescription(
                        newCluster.clusterId(), cluster.controller(), cluster.controllerEpoch(), newCluster.brokers())
                : newCluster;
        return new MetadataSnapshot(heard, merged, former);
    }

    private static Set<UUID> remember(@Nullable Set<UUID> known, UUID id) {
        final Set<UUID> ids = known == null || known.size() >= FORMER_IDS_MAX ? new HashSet<>() : new HashSet<>(known);
        ids.add(id);
        return ids;
    }

    private static TopicDescription newer(TopicDescription known, TopicDescription heard) {
        final int count = Math.max(known.partitions().size(), heard.partitions().size());
        final PartitionDescription[] partitions = new PartitionDescription[count];
        for (int i = 0; i < count; i++) {
            if (i >= known.partitions().size()) {
                partitions[i] = heard.partitions().get(i);
            } else if (i >= heard.partitions().size()) {
                partitions[i] = known.partitions().get(i);
            } else {
                partitions[i] =
                        newer(known.partitions().get(i), heard.partitions().get(i));
            }
        }
        return new TopicDescription(
                known.name(), known.topicId(), List.of(partitions), heard.settings(), heard.isGrowing());
    }

    private static PartitionDescription newer(PartitionDescription known, PartitionDescription heard) {
        final int byLeader = Integer.compare(heard.leaderEpoch(), known.leaderEpoch());
        final int order = byLeader != 0 ? byLeader : Integer.compare(heard.partitionEpoch(), known.partitionEpoch());
        return order >= 0 ? heard : known;
    }
}
