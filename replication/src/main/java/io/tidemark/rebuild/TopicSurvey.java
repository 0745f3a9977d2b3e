package io.tidemark.rebuild;

import io.tidemark.controller.TopicCreation;
import io.tidemark.image.TopicConfig;
import io.tidemark.image.TopicState;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.move.MoveFailure;
import io.tidemark.partition.Durability;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Collects the logs of one topic id and derives the topic state from them. Pure. */
final class TopicSurvey {
    private static final Map<String, String> KEEP_EVERYTHING =
            Map.of(TopicConfig.RETENTION_MS, "-1", TopicConfig.RETENTION_BYTES, "-1", TopicConfig.UNCLEAN_ELECTION, "");

    private final String name;
    private final UUID id;
    private final Optional<TopicState> stored;
    private final Map<Integer, Map<Integer, LogSummary>> partitions = new TreeMap<>();

    TopicSurvey(String name, UUID id, Optional<TopicState> stored) {
        this.name = name;
        this.id = id;
        this.stored = stored;
    }

    void add(int broker, LogSummary log) {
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

    private Stream<LogSummary> logs() {
        return partitions.values().stream().flatMap(logs -> logs.values().stream());
    }

    /** Returns the topic state, and adds a warning if its settings are not certain. */
    TopicState rebuild(List<String> warnings) {
        int count = partitions.keySet().stream()
                .mapToInt(partition -> partition + 1)
                .reduce(1, Math::max);
        int copies = partitions.values().stream().mapToInt(Map::size).reduce(1, Math::max);
        List<TopicState> saved = logs().flatMap(log -> log.saved().stream())
                .map(ReplicaMetadata::topic)
                .toList();
        TopicState newest = Stream.concat(saved.stream(), stored.stream())
                .reduce((a, b) -> b.isNewerThan(a) ? b : a)
                .orElseGet(() ->
                        new TopicState(name, id, count, copies, TopicCreation.MIN_ISR_DEFAULT, Durability.REPLICATED));
        // Guessed settings get no margin, so that a saved copy that is found later replaces them.
        int revision = saved.stream()
                .map(copy -> Math.addExact(copy.revision(), RebuildPlanner.EPOCH_MARGIN))
                .reduce(newest.revision(), Math::max);
        TopicState topic = new TopicState(
                name,
                id,
                Math.max(count, newest.partitions()),
                newest.replicationFactor(),
                newest.minIsr(),
                newest.durability(),
                revision,
                saved.isEmpty() ? newest.config().with(KEEP_EVERYTHING) : newest.config(),
                newest.growth());
        if (saved.isEmpty()) {
            warnings.add("no data directory has the settings, so retention is unlimited: topic=" + name
                    + ", partitions=" + topic.partitions()
                    + ", minIsr=" + topic.minIsr() + ", durability=" + topic.durability()
                    + stored.map(old -> ", settingsInStore=" + old.config().toMap())
                            .orElse("")
                    + "; correct the settings with 'tidemark topic alter'");
        }
        return topic;
    }

    @Override
    public String toString() {
        long offsets = partitions.values().stream()
                .mapToLong(logs ->
                        logs.values().stream().mapToLong(LogSummary::endOffset).reduce(0, Math::max))
                .sum();
        return "topic=" + name + ", topicId=" + id + ", offsets=" + offsets + ", brokers="
                + partitions.values().stream()
                        .flatMap(logs -> logs.keySet().stream())
                        .distinct()
                        .sorted()
                        .toList();
    }
}
