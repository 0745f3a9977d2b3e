package io.tidemark.metadata.image;

import io.tidemark.partition.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster's brokers, topics and partition states.
 *
 * <p>A modified copy shares unchanged data. Its cost is proportional to the number of topics plus the partitions of the
 * changed topics.
 */
public final class ClusterImage {
    public static final int NO_CONTROLLER = -1;

    private final String clusterId;
    private final int controllerBroker;
    private final long controllerEpoch;
    private final NavigableMap<Integer, BrokerRegistration> brokers;
    private final NavigableMap<String, TopicState> topics;
    private final Map<UUID, TopicState> topicsById;
    private final List<TopicState> consumedTopics;
    private final Map<UUID, List<Optional<VersionedState>>> partitions;
    /** For each topic that has gained partitions, its {@link #completePartitions} before the latest addition. */
    private final Map<UUID, Integer> earlierCounts;

    private final Map<PartitionId, String> offlineReasons;

    private final Set<UUID> deleted;
    private final boolean isLoading;

    private ClusterImage(Builder builder) {
        clusterId = builder.clusterId;
        controllerBroker = builder.controllerBroker;
        controllerEpoch = builder.controllerEpoch;
        brokers = builder.brokers;
        topics = builder.topics;
        topicsById = builder.topicsById;
        consumedTopics = builder.consumedTopics;
        partitions = builder.partitions;
        earlierCounts = builder.earlierCounts;
        offlineReasons = builder.offlineReasons;
        deleted = builder.deleted;
        isLoading = builder.isLoading;
    }

    public static ClusterImage empty(String clusterId) {
        return new Builder(clusterId).build();
    }

    public String clusterId() {
        return clusterId;
    }

    /** Returns the controller's broker id, or {@link #NO_CONTROLLER}. */
    public int controllerBroker() {
        return controllerBroker;
    }

    /** Returns the highest known controller epoch, or 0. */
    public long controllerEpoch() {
        return controllerEpoch;
    }

    /** Returns whether the broker has yet to read the store, so that any broker, topic or partition may be missing. */
    public boolean isLoading() {
        return isLoading;
    }

    /** Returns whether a topic may exist although it is missing here. New topics arrive from the controller. */
    public boolean mayLackTopics() {
        return isLoading || controllerBroker == NO_CONTROLLER;
    }

    public NavigableMap<Integer, BrokerRegistration> brokers() {
        return brokers;
    }

    /** Returns the topics, ordered by name. */
    public Collection<TopicState> topics() {
        return topics.values();
    }

    /** Returns the topics that delete the records which their groups have consumed. */
    public List<TopicState> consumedTopics() {
        return consumedTopics;
    }

    public Optional<TopicState> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    public Optional<TopicState> topic(UUID topicId) {
        return Optional.ofNullable(topicsById.get(topicId));
    }

    /** Returns whether the topic is known to be deleted. One that is only missing may be too new or too old. */
    public boolean isDeleted(UUID topicId) {
        return deleted.contains(topicId);
    }

    public Optional<VersionedState> partition(PartitionId id) {
        List<Optional<VersionedState>> states = partitions.get(id.topicId());
        return states == null || id.partition() >= states.size() ? Optional.empty() : states.get(id.partition());
    }

    /**
     * Returns the latest partition count of the topic for which all states are known, or 0 if there is none. The states
     * of many new partitions arrive in several updates, and a producer must not hash keys by a count in between.
     */
    public int completePartitions(TopicState topic) {
        long known = partitions.getOrDefault(topic.topicId(), List.of()).stream()
                .takeWhile(Optional::isPresent)
                .count();
        if (known >= topic.partitions()) {
            return topic.partitions();
        }
        int earlier = earlierCounts.getOrDefault(topic.topicId(), 0);
        return known >= earlier ? earlier : 0;
    }

    /** Returns the reason of each partition for which no leader can be elected. */
    public Map<PartitionId, String> offlineReasons() {
        return offlineReasons;
    }

    /** Returns the reason of a partition that is known to be offline. */
    public String offlineReason(PartitionId id) {
        return offlineReasons.getOrDefault(id, pendingElection(brokers.containsKey(controllerBroker)));
    }

    /** Returns the reason of an offline partition that has an electable replica. */
    public static String pendingElection(boolean hasController) {
        return hasController
                ? "the controller is electing a leader"
                : "there is no controller to elect a leader; check the coordination service";
    }

    /** Visits topics in no particular order, and each topic's known partitions in ascending order. */
    public void forEachPartition(BiConsumer<PartitionId, VersionedState> visitor) {
        partitions.forEach((topicId, states) -> {
            for (int i = 0; i < states.size(); i++) {
                Optional<VersionedState> state = states.get(i);
                if (state.isPresent()) {
                    visitor.accept(new PartitionId(topicId, i), state.get());
                }
            }
        });
    }

    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Not thread-safe, and not reusable after {@link #build}. */
    public static final class Builder {
        private final String clusterId;
        private int controllerBroker = NO_CONTROLLER;
        private long controllerEpoch;
        private NavigableMap<Integer, BrokerRegistration> brokers = Collections.emptyNavigableMap();
        private NavigableMap<String, TopicState> topics = Collections.emptyNavigableMap();
        private Map<UUID, TopicState> topicsById = Map.of();
        private List<TopicState> consumedTopics = List.of();
        private Map<UUID, List<Optional<VersionedState>>> partitions = Map.of();
        private final Map<UUID, Integer> earlierCounts = new HashMap<>();
        private final @Nullable ClusterImage base;
        private Map<PartitionId, String> offlineReasons = Map.of();
        private Set<UUID> deleted = Set.of();
        private boolean isLoading;
        private @Nullable NavigableMap<String, TopicState> newTopics;
        private @Nullable Map<UUID, List<Optional<VersionedState>>> newPartitions;

        private Builder(String clusterId) {
            this.clusterId = clusterId;
            base = null;
        }

        private Builder(ClusterImage image) {
            clusterId = image.clusterId;
            controllerBroker = image.controllerBroker;
            controllerEpoch = image.controllerEpoch;
            brokers = image.brokers;
            topics = image.topics;
            topicsById = image.topicsById;
            consumedTopics = image.consumedTopics;
            partitions = image.partitions;
            earlierCounts.putAll(image.earlierCounts);
            base = image;
            offlineReasons = image.offlineReasons;
            deleted = image.deleted;
            isLoading = image.isLoading;
        }

        /** Takes an immutable map; see {@link ClusterImage#offlineReasons}. */
        public Builder offlineReasons(Map<PartitionId, String> reasons) {
            offlineReasons = reasons;
            return this;
        }

        public Builder loading(boolean isLoading) {
            this.isLoading = isLoading;
            return this;
        }

        /** Sets the ids of the most recently deleted topics. */
        public Builder deleted(Set<UUID> topicIds) {
            deleted = Set.copyOf(topicIds);
            return this;
        }

        /** Sets the controller, unless a higher epoch is known. */
        public Builder controller(int broker, long epoch) {
            if (epoch >= controllerEpoch) {
                controllerBroker = broker;
                controllerEpoch = epoch;
            }
            return this;
        }

        public Builder brokers(Map<Integer, BrokerRegistration> registered) {
            brokers = Collections.unmodifiableNavigableMap(new TreeMap<>(registered));
            return this;
        }

        public Builder topic(TopicState topic) {
            NavigableMap<String, TopicState> changed = newTopics;
            if (changed == null) {
                changed = new TreeMap<>(topics);
                newTopics = changed;
            }
            changed.put(topic.name(), topic);
            TopicState before = topicsById.get(topic.topicId());
            if (base != null && before != null && before.partitions() < topic.partitions()) {
                earlierCounts.put(topic.topicId(), base.completePartitions(before));
            }
            return this;
        }

        /** Removes a topic and its partition states. Another topic with the same name is kept. */
        public Builder remove(UUID topicId) {
            NavigableMap<String, TopicState> changed = newTopics == null ? new TreeMap<>(topics) : newTopics;
            newTopics = changed;
            changed.values().removeIf(topic -> topic.topicId().equals(topicId));
            Map<UUID, List<Optional<VersionedState>>> states =
                    newPartitions == null ? new HashMap<>(partitions) : newPartitions;
            newPartitions = states;
            states.remove(topicId);
            earlierCounts.remove(topicId);
            return this;
        }

        /** Sets the state of a partition, unless a newer one is known. */
        public Builder partition(PartitionId id, VersionedState state) {
            Map<UUID, List<Optional<VersionedState>>> changed = newPartitions;
            if (changed == null) {
                changed = new HashMap<>(partitions);
                newPartitions = changed;
            }
            List<Optional<VersionedState>> known = changed.getOrDefault(id.topicId(), List.of());
            if (id.partition() < known.size() && isNewerOrEqual(known.get(id.partition()), state)) {
                return this;
            }
            List<Optional<VersionedState>> states = new ArrayList<>(known);
            while (states.size() <= id.partition()) {
                states.add(Optional.empty());
            }
            states.set(id.partition(), Optional.of(state));
            changed.put(id.topicId(), states);
            return this;
        }

        public ClusterImage build() {
            NavigableMap<String, TopicState> changedTopics = newTopics;
            if (changedTopics != null) {
                topics = Collections.unmodifiableNavigableMap(changedTopics);
                topicsById = new HashMap<>();
                changedTopics.values().forEach(topic -> topicsById.put(topic.topicId(), topic));
                consumedTopics = changedTopics.values().stream()
                        .filter(topic -> topic.config().deletesConsumed())
                        .toList();
                newTopics = null;
            }
            Map<UUID, List<Optional<VersionedState>>> changedPartitions = newPartitions;
            if (changedPartitions != null) {
                partitions = changedPartitions;
                newPartitions = null;
            }
            return new ClusterImage(this);
        }

        private static boolean isNewerOrEqual(Optional<VersionedState> known, VersionedState state) {
            return known.isPresent() && !state.isNewerThan(known.get());
        }
    }
}
