package io.tidemark.conductor.cluster;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Decodes the entries under {@code /brokers/topics}. A partition state is withheld until its topic is known and
 * includes that partition, which hides unfinished creations and additions. Malformed values are reported and skipped.
 */
public final class TopicEntries {
    /** Receives the decoded values. */
    public interface Receiver {
        void topic(TopicState topic);

        void partition(StoredPartition partition);
    }

    private final Consumer<MetadataFormatException> onMalformed;
    private final Map<UUID, TopicState> topics = new HashMap<>();
    private final Map<UUID, Map<PartitionId, Entry>> waiting = new HashMap<>();
    /**
     * Topics with a malformed value, whose partitions must not be treated as orphans. After a typo in the entry of a
     * topic with 12 partitions, the next controller would otherwise delete all 12 states, with their ISRs and epochs.
     */
    private final Set<String> unreadable = new HashSet<>();

    private final Map<Key, String> malformed = new TreeMap<>();

    public TopicEntries(Consumer<MetadataFormatException> onMalformed) {
        this.onMalformed = onMalformed;
    }

    public void clear() {
        topics.clear();
        waiting.clear();
        unreadable.clear();
        malformed.clear();
    }

    /** Describes each key whose current value is malformed. */
    public Stream<String> problems() {
        return malformed.values().stream();
    }

    public void deleted(Key key) {
        malformed.remove(key);
    }

    /** Returns whether the topic was decoded successfully. */
    public boolean has(UUID topicId) {
        return topics.containsKey(topicId);
    }

    public void forget(UUID topicId) {
        topics.remove(topicId);
        waiting.remove(topicId);
    }

    /** Decodes entries given in any order, delivering topics before states. Ignores unknown keys. */
    public void read(List<Entry> entries, Receiver receiver) {
        List<Entry> states = new ArrayList<>();
        List<TopicState> found = new ArrayList<>();
        for (Entry entry : entries) {
            malformed.remove(entry.key());
            Optional<String> name = MetadataKeys.topicOf(entry.key());
            if (name.isPresent() && MetadataJson.isNoTopic(entry.value())) {
                unreadable.remove(name.get());
            } else if (name.isPresent()) {
                unreadable.add(name.get());
                decode(entry, () -> {
                    TopicState topic = MetadataJson.decodeTopic(entry.key().path(), entry.value());
                    unreadable.remove(name.get());
                    TopicState before = topics.get(topic.topicId());
                    if (before == null || topic.isNewerThan(before)) {
                        topics.put(topic.topicId(), topic);
                        found.add(topic);
                    }
                });
            } else {
                states.add(entry);
            }
        }
        for (TopicState topic : found) {
            receiver.topic(topic);
            release(topic, receiver);
        }
        for (Entry entry : states) {
            Optional<PartitionId> id = MetadataKeys.partitionOf(entry.key()).map(MetadataKeys.PartitionKey::id);
            if (id.isEmpty()) {
                continue;
            }
            TopicState topic = topics.get(id.get().topicId());
            if (topic == null || id.get().partition() >= topic.partitions()) {
                waiting.computeIfAbsent(id.get().topicId(), none -> new HashMap<>())
                        .put(id.get(), entry);
            } else {
                decode(entry, () -> receiver.partition(partition(topic, id.get(), entry)));
            }
        }
    }

    /** Delivers the withheld states that the topic now includes. */
    private void release(TopicState topic, Receiver receiver) {
        Map<PartitionId, Entry> kept = waiting.getOrDefault(topic.topicId(), Map.of());
        List<PartitionId> due = kept.keySet().stream()
                .filter(id -> id.partition() < topic.partitions())
                .toList();
        for (PartitionId id : due) {
            Entry entry = kept.remove(id);
            if (entry != null) {
                decode(entry, () -> receiver.partition(partition(topic, id, entry)));
            }
        }
        if (kept.isEmpty()) {
            waiting.remove(topic.topicId());
        }
    }

    /** Returns the orphaned states, whose topic does not exist. A malformed topic counts as existing. */
    public List<Entry> withoutTopic() {
        List<Entry> entries = new ArrayList<>();
        waiting.forEach((topicId, kept) -> {
            if (!topics.containsKey(topicId)) {
                kept.values().stream().filter(this::hasNoTopic).forEach(entries::add);
            }
        });
        return entries;
    }

    private boolean hasNoTopic(Entry entry) {
        return MetadataKeys.partitionOf(entry.key())
                .filter(key -> !unreadable.contains(key.topic()))
                .isPresent();
    }

    private void decode(Entry entry, Runnable action) {
        try {
            action.run();
        } catch (MetadataFormatException broken) {
            malformed.put(entry.key(), "the coordination store has a malformed value: " + broken.getMessage());
            onMalformed.accept(broken);
        }
    }

    private static StoredPartition partition(TopicState topic, PartitionId id, Entry entry) {
        return new StoredPartition(
                topic,
                id,
                MetadataJson.decodePartition(entry.key().path(), entry.value()),
                StoredPartition.stateVersion(entry.version()));
    }
}
