package io.tidemark.rebuild;

import static io.tidemark.rebuild.RebuildPlanner.EPOCH_MARGIN;

import io.tidemark.controller.TopicCreation;
import io.tidemark.image.Tombstone;
import io.tidemark.image.TopicConfig;
import io.tidemark.image.TopicState;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.move.MoveFailure;
import io.tidemark.partition.Durability;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the logs of one topic id and derives the topic state from them. Pure. */
final class TopicSurvey {
    private static final Map<String, String> KEEP_EVERYTHING =
            Map.of(TopicConfig.RETENTION_MS, "-1", TopicConfig.RETENTION_BYTES, "-1", TopicConfig.UNCLEAN_ELECTION, "");

    private final String name;
    private final UUID id;
    private final Optional<TopicState> stored;
    private final Map<Integer, Map<Integer, LogSummary>> partitions = new TreeMap<>();

    private TopicSurvey(String name, UUID id, Optional<TopicState> stored) {
        this.name = name;
        this.id = id;
        this.stored = stored;
    }

    /** Surveys the topics that the store or an inventory has. */
    static Map<UUID, TopicSurvey> all(List<Inventory> inventories, StaleMetadata stale) {
        Map<UUID, TopicSurvey> topics = new TreeMap<>();
        stale.topics().forEach((id, topic) -> topics.put(id, new TopicSurvey(topic.name(), id, Optional.of(topic))));
        for (Inventory inventory : inventories) {
            for (LogSummary log : inventory.logs()) {
                topics.computeIfAbsent(log.id().topicId(), id -> new TopicSurvey(log.topic(), id, Optional.empty()))
                        .add(inventory.brokerId(), log);
            }
        }
        return topics;
    }

    private void add(int broker, LogSummary log) {
        if (!log.topic().equals(name)) {
            throw new MoveFailure("one topic id has two names: topicId=" + id + ", names=" + List.of(name, log.topic())
                    + "; move copied or renamed logs out of the data directories");
        }
        partitions
                .computeIfAbsent(log.id().partition(), partition -> new TreeMap<>())
                .put(broker, log);
    }

    String name() {
        return name;
    }

    UUID id() {
        return id;
    }

    boolean hasLogs() {
        return !partitions.isEmpty();
    }

    Map<Integer, LogSummary> logsOf(int partition) {
        return partitions.getOrDefault(partition, Map.of());
    }

    void forEachLog(BiConsumer<Integer, LogSummary> action) {
        partitions.values().forEach(logs -> logs.forEach(action));
    }

    /** Returns the brokers that have a log. */
    Set<Integer> brokers() {
        return partitions.values().stream()
                .flatMap(logs -> logs.keySet().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    byte[] tombstone(long nowMs) {
        return MetadataJson.encode(new Tombstone(id, name, nowMs));
    }

    private Stream<TopicState> saved(IntPredicate byBroker) {
        return partitions.values().stream()
                .flatMap(logs -> logs.entrySet().stream())
                .filter(log -> byBroker.test(log.getKey()))
                .flatMap(log -> log.getValue().saved().stream())
                .map(ReplicaMetadata::topic);
    }

    /** Adds a late broker's further partitions. Its newer settings apply unless the topic was altered since. */
    TopicState amend(TopicState current, int late) {
        TopicState own = saved(broker -> broker == late)
                .max(Comparator.comparingInt(TopicState::revision))
                .orElse(null);
        OptionalInt others =
                saved(broker -> broker != late).mapToInt(TopicState::revision).max();
        if (own == null) {
            return current;
        }
        boolean isNewer = others.isEmpty()
                ? own.revision() >= current.revision()
                : own.revision() > others.getAsInt() && current.revision() == others.getAsInt() + EPOCH_MARGIN;
        if (!isNewer && own.partitions() <= current.partitions()) {
            return current;
        }
        TopicState settings = isNewer ? own : current;
        int revision = isNewer ? own.revision() + EPOCH_MARGIN : current.revision() + 1;
        return copy(settings, Math.max(own.partitions(), current.partitions()), revision, settings.config());
    }

    private TopicState copy(TopicState from, int count, int revision, TopicConfig config) {
        return new TopicState(
                name,
                id,
                count,
                from.replicationFactor(),
                from.minIsr(),
                from.durability(),
                revision,
                config,
                from.growth());
    }

    /** Returns the topic state, and adds a warning if its settings are not certain. */
    TopicState rebuild(List<String> warnings) {
        int count = partitions.keySet().stream()
                .mapToInt(partition -> partition + 1)
                .reduce(1, Math::max);
        int copies = partitions.values().stream().mapToInt(Map::size).reduce(1, Math::max);
        List<TopicState> saved = saved(broker -> true).toList();
        TopicState newest = Stream.concat(saved.stream(), stored.stream())
                .reduce((a, b) -> b.isNewerThan(a) ? b : a)
                .orElseGet(() ->
                        new TopicState(name, id, count, copies, TopicCreation.MIN_ISR_DEFAULT, Durability.REPLICATED));
        // Guessed settings get no margin, so that a saved copy that is found later replaces them.
        int revision = saved.stream()
                .map(copy -> Math.addExact(copy.revision(), EPOCH_MARGIN))
                .reduce(newest.revision(), Math::max);
        TopicConfig config = saved.isEmpty() ? newest.config().with(KEEP_EVERYTHING) : newest.config();
        TopicState topic = copy(newest, Math.max(count, newest.partitions()), revision, config);
        if (saved.isEmpty()) {
            warnings.add("no data directory has the settings, so retention is unlimited: topic=" + name
                    + ", partitions=" + topic.partitions()
                    + ", minIsr=" + topic.minIsr() + ", durability=" + topic.durability()
                    + stored.map(old -> ", settingsInStore=" + old.config().toMap())
                            .orElse("")
                    + "; correct the settings with 'tidemark topic alter', unless a broker with its logs returns");
        }
        return topic;
    }

    @Override
    public String toString() {
        long offsets = partitions.values().stream()
                .mapToLong(logs ->
                        logs.values().stream().mapToLong(LogSummary::endOffset).reduce(0, Math::max))
                .sum();
        return "topic=" + name + ", topicId=" + id + ", offsets=" + offsets + ", brokers=" + brokers();
    }
}
