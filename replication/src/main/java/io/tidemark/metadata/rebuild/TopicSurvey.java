package io.tidemark.metadata.rebuild;

import static io.tidemark.metadata.rebuild.RebuildPlanner.EPOCH_MARGIN;

import io.tidemark.controller.TopicCreation;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.Tombstone;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.move.MoveFailure;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the logs of one topic id, and derives the topic's settings and partition count from them. It does no I/O.
 *
 * <p>The store has one version of the topic, and each broker has saved a <i>copy</i> beside its logs. Their revisions
 * say which is newest. A rebuild takes that one, and adds a margin of 100,000 to its revision if a broker has reported
 * it. A late broker's copy is merged afterwards (R41), because an outdated retention would delete its records.
 */
final class TopicSurvey {
    private static final TopicConfig KEEP_EVERYTHING =
            new TopicConfig(Map.of(TopicConfig.RETENTION_MS, "-1", TopicConfig.RETENTION_BYTES, "-1"));
    private static final Comparator<TopicState> BY_REVISION = Comparator.comparingInt(TopicState::revision);

    private final String name;
    private final UUID id;
    private final Optional<TopicState> stored;
    /** Whether a stored partition waits for a repair. */
    private final boolean isWaiting;

    private final Map<Integer, Map<Integer, LogSummary>> partitions = new TreeMap<>();

    private TopicSurvey(String name, UUID id, Optional<TopicState> stored, boolean isWaiting) {
        this.name = name;
        this.id = id;
        this.stored = stored;
        this.isWaiting = isWaiting;
    }

    /** Surveys the topics that the store or an inventory has. */
    static Map<UUID, TopicSurvey> all(List<Inventory> inventories, StaleMetadata stale) {
        Map<UUID, TopicSurvey> topics = new TreeMap<>();
        for (TopicState topic : stale.topics().values()) {
            UUID id = topic.topicId();
            topics.put(id, new TopicSurvey(topic.name(), id, Optional.of(topic), stale.isWaiting(topic)));
        }
        for (Inventory inventory : inventories) {
            for (LogSummary log : inventory.logs()) {
                topics.computeIfAbsent(
                                log.id().topicId(), id -> new TopicSurvey(log.topic(), id, Optional.empty(), false))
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

    /**
     * Merges a late broker's copy into the stored topic, and adds its further partitions (R41). If the repair has made
     * revision 5 into 100,005, and the store still has that, a copy with revision 6 replaces all settings. If the topic
     * has changed since the repair, that would undo the change, so only the copy's retention applies.
     */
    TopicState amend(TopicState current, int late) {
        TopicState own = saved(broker -> broker == late).max(BY_REVISION).orElse(null);
        // A copy that the repair has not taken was older than the store's, and says nothing about later changes.
        TopicState others = saved(broker -> broker != late)
                .max(BY_REVISION)
                .filter(copy -> current.revision() - copy.revision() >= EPOCH_MARGIN)
                .orElse(null);
        if (own == null) {
            return current;
        }
        int count = Math.max(own.partitions(), current.partitions());
        boolean isNewestCopy = others == null || own.revision() > others.revision();
        boolean replacesAll = others == null
                ? own.revision() >= current.revision()
                : isNewestCopy && current.revision() == others.revision() + EPOCH_MARGIN;
        if (replacesAll) {
            return copy(own, count, own.revision() + EPOCH_MARGIN, own.config());
        }
        List<String> newer = isNewestCopy ? newerRetention(own, current, others) : List.of();
        TopicConfig config = current.config().withValuesOf(own.config(), newer);
        return count == current.partitions() && config.equals(current.config())
                ? current
                : copy(current, count, merged(current, own), config);
    }

    /** Returns the settings of retention in which a copy is newer, and that nobody has set since the repair. */
    private List<String> newerRetention(TopicState copy, TopicState current, @Nullable TopicState repaired) {
        List<String> newer = new ArrayList<>();
        if (repaired != null) {
            Map<String, String> before = repaired.config().asSet();
            Map<String, String> now = current.config().asSet();
            TopicConfig.RETENTION_GROUPS.stream()
                    .filter(group -> group.stream().allMatch(key -> Objects.equals(before.get(key), now.get(key))))
                    .forEach(newer::addAll);
        } else if (isWaiting && lead(copy, current) > 0) {
            TopicConfig.RETENTION_GROUPS.forEach(newer::addAll);
        }
        // A stale permission for unclean elections would lose records too.
        if (!newer.isEmpty()
                && !Boolean.parseBoolean(copy.config().asSet().get(TopicConfig.UNCLEAN_ELECTION))
                && (repaired == null || repaired.config().asSet().containsKey(TopicConfig.UNCLEAN_ELECTION))) {
            newer.add(TopicConfig.UNCLEAN_ELECTION);
        }
        return newer;
    }

    /** A broker that has missed a rebuild can also return in the next one, instead of amending it. */
    private TopicState withLateRetention(TopicState current) {
        TopicState latest = saved(broker -> true)
                .max(Comparator.comparingInt(copy -> lead(copy, current)))
                .orElse(current);
        List<String> newer = latest.isNewerThan(current) ? List.of() : newerRetention(latest, current, null);
        return newer.isEmpty()
                ? current
                : current.configured(current.config().withValuesOf(latest.config(), newer))
                        .withRevision(merged(current, latest));
    }

    /**
     * Returns how many more changes a copy has counted than the store (R41). A repair adds only whole margins to a
     * revision, and so does a change while a partition waits. A copy with revision 6 is therefore one change ahead of a
     * stored 100,005 or 300,005. A change of the retention adds another 1,000. Against 301,005 the copy has no lead, so
     * it does not replace the retention that the operator has chosen.
     */
    private static int lead(TopicState copy, TopicState current) {
        return Math.max(0, copy.revision() % EPOCH_MARGIN - current.revision() % EPOCH_MARGIN);
    }

    /** With a single margin, the next late broker would assume that nothing has changed since the repair. */
    private static int merged(TopicState current, TopicState copy) {
        return current.revision() + 2 * EPOCH_MARGIN + lead(copy, current);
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
        // If nobody knows the settings, any limit of retention could delete records that the topic was meant to keep.
        TopicState guessed = new TopicState(
                        name, id, count, copies, TopicCreation.MIN_ISR_DEFAULT, TopicCreation.DURABILITY_DEFAULT)
                .configured(KEEP_EVERYTHING);
        TopicState newest = Stream.concat(saved.stream(), stored.map(this::withLateRetention).stream())
                .reduce((a, b) -> b.isNewerThan(a) ? b : a)
                .orElse(guessed);
        // Settings that no saved copy confirms get no margin, so that a newer copy that is found later replaces them.
        int revision = saved.stream()
                .filter(copy -> stored.isEmpty() || !stored.get().isNewerThan(copy))
                .map(copy -> Math.addExact(copy.revision(), EPOCH_MARGIN))
                .reduce(newest.revision(), Math::max);
        TopicState topic = copy(newest, Math.max(count, newest.partitions()), revision, newest.config());
        if (saved.isEmpty()) {
            String result = stored.isPresent() ? "those in the store apply" : "retention is unlimited";
            warnings.add("no data directory has the settings, so " + result + ": topic=" + name
                    + ", partitions=" + topic.partitions()
                    + ", minIsr=" + topic.minIsr() + ", durability=" + topic.durability()
                    + stored.map(old -> ", settingsInStore=" + old.config().toMap())
                            .orElse("")
                    + "; unless a broker with its logs returns, correct the settings with 'tidemark topic alter'"
                    + " when every partition has a leader");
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
