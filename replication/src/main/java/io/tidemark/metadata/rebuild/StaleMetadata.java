package io.tidemark.metadata.rebuild;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The decoded content of the store that is being rebuilt. It may be empty, out of date or partly unreadable. */
final class StaleMetadata {
    private final Map<UUID, TopicState> topics = new TreeMap<>();
    private final Map<PartitionId, PartitionState> states = new HashMap<>();
    private final Map<Integer, Long> incarnations = new TreeMap<>();
    private final Set<Integer> absent = new TreeSet<>();
    private long controllerEpoch;
    private final Map<Key, byte[]> retained = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();

    StaleMetadata(Map<Key, byte[]> values) {
        values.forEach((key, value) -> {
            try {
                read(key, value);
            } catch (MetadataFormatException | NumberFormatException unreadable) {
                warnings.add("an unreadable value in the store is discarded: key=" + key);
            }
        });
    }

    private void read(Key key, byte[] value) {
        Optional<MetadataKeys.PartitionKey> partition = MetadataKeys.partitionOf(key);
        if (partition.isPresent()) {
            states.put(partition.get().id(), MetadataJson.decodePartition(key.path(), value));
        } else if (MetadataKeys.topicOf(key).isPresent() && !MetadataJson.isNoTopic(value)) {
            TopicState topic = MetadataJson.decodeTopic(key.path(), value);
            topics.put(topic.topicId(), topic);
        } else if (MetadataKeys.BROKER_INCARNATIONS.isAncestorOf(key)) {
            incarnations.put(Integer.valueOf(key.name()), MetadataJson.decodeNumber(key.path(), value));
            retained.put(key, value);
        } else if (MetadataKeys.BROKER_CHECKPOINTS.isAncestorOf(key)
                && Arrays.equals(value, MetadataJson.encodeNumber(0))) {
            absent.add(Integer.valueOf(key.name()));
        } else if (key.equals(MetadataKeys.CONTROLLER_EPOCH)) {
            controllerEpoch = MetadataJson.decodeNumber(key.path(), value);
        } else if (MetadataKeys.ADMIN.isAncestorOf(key)) {
            // A restored request to delete a topic could delete a newer topic of the same name.
            warnings.add("a pending admin request is discarded: key=" + key + "; submit it again if it still applies");
        } else if (MetadataKeys.topicOf(key).isPresent()
                || MetadataKeys.tombstoneOf(key).isPresent()
                || !MetadataKeys.BROKER_IDS.parent().isAncestorOf(key)) {
            // Other broker keys, such as the counters that detect a rollback, must not outlive the rebuild.
            retained.put(key, value);
        }
    }

    /** Adds metadata that the store may have lost. */
    void remember(PartitionId id, ReplicaMetadata seen) {
        topics.merge(id.topicId(), seen.topic(), (stored, other) -> other.isNewerThan(stored) ? other : stored);
        states.merge(id, seen.state(), (stored, other) -> other.isNewerThan(stored) ? other : stored);
    }

    /** Returns the brokers that have missed the last rebuild and have not returned. Their checkpoint is 0 (R41). */
    Set<Integer> absent() {
        return absent;
    }

    /** Returns the brokers to which a partition is assigned, as a new set. */
    Set<Integer> replicas() {
        return states.values().stream()
                .flatMap(state -> Stream.concat(state.assignment().stream(), state.adding().stream()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    Map<UUID, TopicState> topics() {
        return topics;
    }

    Optional<PartitionState> state(PartitionId id) {
        return Optional.ofNullable(states.get(id));
    }

    /** Returns whether a partition of the topic waits for a repair. */
    boolean isWaiting(TopicState topic) {
        return IntStream.range(0, topic.partitions())
                .mapToObj(number -> states.get(new PartitionId(topic.topicId(), number)))
                .anyMatch(state -> state != null && state.waitsForRepair());
    }

    Map<Integer, Long> incarnations() {
        return incarnations;
    }

    /** Returns the brokers that were retired and have not registered since. */
    Set<Integer> retired() {
        return incarnations.keySet().stream()
                .filter(broker -> Arrays.equals(
                        retained.get(MetadataKeys.drain(broker)), retained.get(MetadataKeys.brokerIncarnation(broker))))
                .collect(Collectors.toSet());
    }

    long controllerEpoch() {
        return controllerEpoch;
    }

    boolean isDeleted(String topic, UUID topicId) {
        return retained.containsKey(MetadataKeys.tombstone(topicId))
                || Arrays.equals(retained.get(MetadataKeys.topic(topic)), MetadataJson.encodeNoTopic(topicId));
    }

    /** Returns the values that stay unless the rebuild has newer ones: mainly tombstones and incarnations. */
    Map<Key, byte[]> retained() {
        return retained;
    }

    List<String> warnings() {
        return warnings;
    }
}
