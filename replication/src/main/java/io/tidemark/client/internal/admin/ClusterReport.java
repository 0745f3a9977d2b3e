package io.tidemark.client.internal.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A summary of cluster health. Immutable.
 *
 * @param brokers the ids of the live brokers, and of those that are down and have replicas
 * @param shares leadership counts by live broker id
 * @param troubled the partitions with each concern; a partition may have several
 * @param notFsynced the sorted names of the topics in which a power failure can lose acknowledged records
 */
public record ClusterReport(
        ClusterDescription cluster,
        int topics,
        int partitions,
        SortedSet<Integer> brokers,
        Map<Integer, Share> shares,
        Map<Concern, List<Place>> troubled,
        List<String> notFsynced) {
    /** Why a partition needs attention, most urgent first. */
    public enum Concern {
        /** The partition has no live leader. */
        OFFLINE("offline"),
        /** Writes with acks ALL are rejected. */
        BELOW_MIN_ISR("belowMinIsr"),
        /** A replica is offline or lagging. */
        UNDER_REPLICATED("underReplicated"),
        /** Replicas are being added or removed. */
        REASSIGNING("reassigning");

        private final String text;

        Concern(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    /**
     * A broker's leadership counts.
     *
     * @param preferred partitions for which it is the preferred leader
     * @param away preferred partitions that it does not lead
     */
    public record Share(int leads, int preferred, int away) {
        private static final int PERCENT = 100;

        private Share plus(Share other) {
            return new Share(leads + other.leads, preferred + other.preferred, away + other.away);
        }

        /** Returns the ratio that brokers compare with {@code leader.imbalance.percent}, rounded up. */
        public int imbalancePercent() {
            return preferred == 0 ? 0 : (away * PERCENT + preferred - 1) / preferred;
        }
    }

    /** A partition and the name of its topic. */
    public record Place(String topic, PartitionDescription partition) {}

    /** Includes the internal topics, whose replicas need the same attention. */
    public static List<TopicDescription> allTopics(Admin admin) {
        List<TopicDescription> topics = new ArrayList<>(admin.describeTopics());
        topics.addAll(admin.describeInternalTopics());
        return topics;
    }

    public static ClusterReport of(ClusterDescription cluster, List<TopicDescription> topics) {
        Map<Concern, List<Place>> troubled = new EnumMap<>(Concern.class);
        for (Concern concern : Concern.values()) {
            troubled.put(concern, new ArrayList<>());
        }
        Map<Integer, Share> shares = new TreeMap<>();
        cluster.brokers().forEach(broker -> shares.put(broker.id(), new Share(0, 0, 0)));
        SortedSet<Integer> brokers = new TreeSet<>(shares.keySet());
        int count = 0;
        for (TopicDescription topic : topics) {
            count += topic.partitions().size();
            for (PartitionDescription partition : topic.partitions()) {
                brokers.addAll(partition.assignment());
                brokers.addAll(partition.adding());
                Place place = new Place(topic.name(), partition);
                int leader = cluster.isOffline(partition) ? -1 : partition.leader();
                int first = partition.assignment().get(0);
                shares.computeIfPresent(leader, (id, share) -> share.plus(new Share(1, 0, 0)));
                shares.computeIfPresent(first, (id, share) -> share.plus(new Share(0, 1, leader == first ? 0 : 1)));
                troubled.forEach((concern, places) -> {
                    if (isConcerned(cluster, partition, concern)) {
                        places.add(place);
                    }
                });
            }
        }
        return new ClusterReport(
                cluster,
                topics.size(),
                count,
                Collections.unmodifiableSortedSet(brokers),
                Collections.unmodifiableMap(shares),
                Collections.unmodifiableMap(troubled),
                topics.stream()
                        .filter(topic -> !isFsynced(topic))
                        .map(TopicDescription::name)
                        .sorted()
                        .toList());
    }

    private static boolean isFsynced(TopicDescription topic) {
        return topic.partitions().stream().allMatch(partition -> partition.durability() == NewTopic.Durability.FSYNCED);
    }

    /** Returns zero counts for a broker that is not live. */
    public Share share(int broker) {
        return shares.getOrDefault(broker, new Share(0, 0, 0));
    }

    /** Returns the most urgent reason why a partition needs attention. */
    public Optional<Concern> firstConcern(PartitionDescription partition) {
        return Arrays.stream(Concern.values())
                .filter(concern -> isConcerned(cluster, partition, concern))
                .findFirst();
    }

    private static boolean isConcerned(ClusterDescription cluster, PartitionDescription partition, Concern concern) {
        return switch (concern) {
            case OFFLINE -> cluster.isOffline(partition);
            case BELOW_MIN_ISR -> partition.isBelowMinIsr();
            case UNDER_REPLICATED -> partition.isUnderReplicated();
            case REASSIGNING -> partition.isReassigning();
        };
    }
}
