package io.tidemark.tools.admin;

import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A cluster with the partitions that need attention. Immutable.
 *
 * @param cluster brokers and controller
 * @param topics number of topics
 * @param partitions number of partitions
 * @param shares what each live broker leads, by id
 * @param troubled the partitions of each concern, in order; one may stand in several
 */
record ClusterReport(
        ClusterDescription cluster,
        int topics,
        int partitions,
        Map<Integer, Share> shares,
        Map<Concern, List<Place>> troubled) {
    /** Why a partition needs attention. */
    enum Concern {
        /** Nobody leads it. */
        OFFLINE("offline"),
        /** Acks ALL are refused. */
        BELOW_MIN_ISR("belowMinIsr"),
        /** A copy is missing or behind. */
        UNDER_REPLICATED("underReplicated"),
        /** Replicas are being added or removed. */
        REASSIGNING("reassigning");

        private final String text;

        Concern(String text) {
            this.text = text;
        }

        /**
         * Its name for people and programs.
         *
         * @return one word
         */
        String text() {
            return text;
        }
    }

    /**
     * How a broker takes part in leading.
     *
     * @param leads partitions that it leads
     * @param preferred partitions whose first replica it has, so that it should lead them
     * @param away those of them that others lead, or nobody
     */
    record Share(int leads, int preferred, int away) {
        private static final int PERCENT = 100;

        private Share plus(Share other) {
            return new Share(leads + other.leads, preferred + other.preferred, away + other.away);
        }

        /**
         * The ratio that brokers compare with {@code leader.imbalance.percent}.
         *
         * @return how many of the preferred partitions others lead, 0 to 100, rounded up
         */
        int imbalancePercent() {
            return preferred == 0 ? 0 : (away * PERCENT + preferred - 1) / preferred;
        }
    }

    /**
     * A partition of a topic.
     *
     * @param topic name of the topic
     * @param partition the partition
     */
    record Place(String topic, PartitionDescription partition) {}

    /**
     * Looks at all partitions.
     *
     * @param cluster brokers and controller
     * @param topics all topics
     * @return what was found
     */
    static ClusterReport of(ClusterDescription cluster, List<TopicDescription> topics) {
        Map<Concern, List<Place>> troubled = new EnumMap<>(Concern.class);
        for (Concern concern : Concern.values()) {
            troubled.put(concern, new ArrayList<>());
        }
        Map<Integer, Share> shares = new TreeMap<>();
        cluster.brokers().forEach(broker -> shares.put(broker.id(), new Share(0, 0, 0)));
        int count = 0;
        for (TopicDescription topic : topics) {
            count += topic.partitions().size();
            for (PartitionDescription partition : topic.partitions()) {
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
                Collections.unmodifiableMap(shares),
                Collections.unmodifiableMap(troubled));
    }

    /**
     * What a broker leads.
     *
     * @param broker its id
     * @return nothing if it is not live
     */
    Share share(int broker) {
        return shares.getOrDefault(broker, new Share(0, 0, 0));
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
