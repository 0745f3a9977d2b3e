package io.tidemark.rebuild;

import io.tidemark.coordination.Key;
import io.tidemark.image.TopicState;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Continues a repair while the cluster serves, when a late broker reports or an operator decides (R41). The inventories
 * of the repair are still valid for that: the logs of a held partition do not change, and a resumed partition has only
 * appended to its source's log. Pure.
 */
final class Amendment {
    /** Stands for the returning broker if an operator decides. */
    static final int OPERATOR = -1;

    private final List<Inventory> inventories;
    private final Map<Key, byte[]> stored;
    private final StaleMetadata current;
    private final BrokerSurvey brokers;
    private final Set<UUID> deleted;
    private final Set<Integer> lostBrokers;
    private final int returning;

    private final Map<Key, byte[]> changes = new LinkedHashMap<>();
    private final Map<Integer, Set<String>> diverged = new TreeMap<>();
    private final List<Plan.Partition> partitions = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> risks = new ArrayList<>();
    private final Set<Integer> missing = new TreeSet<>();
    private final Set<UUID> givenUp = new TreeSet<>();

    Amendment(
            List<Inventory> inventories,
            Set<Integer> late,
            Map<Key, byte[]> stored,
            int returning,
            Set<Integer> lostBrokers) {
        this.inventories = inventories;
        this.stored = stored;
        this.current = new StaleMetadata(stored);
        this.brokers = new BrokerSurvey(inventories, current, Map.of(), lostBrokers, late);
        this.deleted = brokers.deletedTopics();
        this.lostBrokers = lostBrokers;
        this.returning = returning;
    }

    /** A topic to give up adds only a risk, because it takes another round to remove it. */
    Plan plan(Set<UUID> deletedTopics, long nowMs) {
        Map<UUID, TopicSurvey> surveys = TopicSurvey.all(inventories, current);
        for (UUID id : deletedTopics) {
            if (!surveys.containsKey(id) && !stored.containsKey(MetadataKeys.tombstone(id))) {
                throw RebuildPlanner.unknownTopic(id);
            }
        }
        for (TopicSurvey survey : surveys.values()) {
            TopicState topic = current.topics().get(survey.id());
            if (topic != null && deletedTopics.contains(survey.id())) {
                givenUp.add(survey.id());
                risks.add(RebuildPlanner.GIVEN_UP + survey);
            } else if (topic != null) {
                amend(survey, topic);
            } else if (survey.brokers().contains(returning) && !current.isDeleted(survey.name(), survey.id())) {
                adopt(survey, nowMs);
            }
        }
        if (returning == OPERATOR && partitions.isEmpty() && givenUp.isEmpty()) {
            warnings.add("no partition waits for a decision, so nothing is changed");
        }
        return new Plan(
                changes,
                partitions,
                warnings,
                risks,
                List.of(),
                partitions.isEmpty() ? missing : Set.of(),
                Plan.Wait.NONE);
    }

    /** Returns the topics that are declared as deleted, and that the store still has. */
    Set<UUID> givenUp() {
        return givenUp;
    }

    /** Returns the logs that each broker must quarantine under the plan. */
    Map<Integer, Set<String>> diverged() {
        return diverged;
    }

    /** Returns the incarnation that the plan assumes for the returning broker. */
    long incarnation() {
        return brokers.incarnation(returning);
    }

    /** Handles a topic that the store lacks. If the repair knew it, it has been deleted since. */
    private void adopt(TopicSurvey survey, long nowMs) {
        Key key = MetadataKeys.topic(survey.name());
        byte[] namesake = changes.getOrDefault(key, stored.get(key));
        if (deleted.contains(survey.id())) {
            changes.put(MetadataKeys.tombstone(survey.id()), survey.tombstone(nowMs));
        } else if (brokers.areLate(survey.brokers()) && (namesake == null || MetadataJson.isNoTopic(namesake))) {
            TopicState topic = survey.rebuild(warnings);
            // A new controller would remove states that have no topic.
            changes.put(key, MetadataJson.encode(topic));
            addPartitions(survey, topic, 0);
        } else {
            survey.forEachLog((broker, log) -> quarantine(returning, log.id()));
            warnings.add("a topic has been deleted, or another one has taken its name, so broker " + returning
                    + " keeps its logs in directories whose names end with -stray: " + survey);
            current.topics().values().stream()
                    .filter(other -> other.name().equals(survey.name()) && brokers.areLate(survey.brokers()))
                    .forEach(other -> declareReplaced(survey, other));
        }
    }

    /** The clients of the name now read the other topic, so it carries the loss. */
    private void declareReplaced(TopicSurvey survey, TopicState other) {
        survey.forEachLog((broker, log) -> {
            PartitionId id = new PartitionId(other.topicId(), log.id().partition() % other.partitions());
            current.state(id)
                    .filter(state -> broker == returning
                            && log.endOffset() > 0
                            && !state.repair().isHeld())
                    .ifPresent(state -> declareLoss(id, state, log, 0));
        });
    }

    private void amend(TopicSurvey survey, TopicState topic) {
        boolean isHeld = IntStream.range(0, topic.partitions())
                .mapToObj(number -> current.state(new PartitionId(topic.topicId(), number)))
                .allMatch(state -> state.isPresent() && state.get().repair().isHeld());
        if (isHeld && deleted.contains(topic.topicId())) {
            changes.put(MetadataKeys.DELETE_TOPICS.child(topic.name()), new byte[0]);
            return;
        }
        TopicState amended = survey.amend(topic, returning);
        addPartitions(survey, amended, topic.partitions());
        // No partition may resume under the older retention.
        if (!amended.equals(topic)) {
            changes.put(MetadataKeys.topic(topic.name()), MetadataJson.encode(amended));
        }
        amendPartitions(survey, amended, topic.partitions());
    }

    private void addPartitions(TopicSurvey survey, TopicState topic, int first) {
        for (int number = first; number < topic.partitions(); number++) {
            decide(topic, new PartitionId(topic.topicId(), number), survey.logsOf(number), Optional.empty());
        }
    }

    private void amendPartitions(TopicSurvey survey, TopicState topic, int existing) {
        for (int number = 0; number < existing; number++) {
            PartitionId id = new PartitionId(topic.topicId(), number);
            Map<Integer, LogSummary> logs = survey.logsOf(number);
            PartitionState state = current.state(id).orElse(null);
            if (state == null) {
                boolean isUnwritten = !stored.containsKey(MetadataKeys.partitionState(topic.name(), id));
                if (isUnwritten && brokers.areLate(survey.brokers())) {
                    decide(topic, id, logs, Optional.empty());
                }
            } else if (state.repair().isHeld() || (state.isr().isEmpty() && logs.containsKey(returning))) {
                decide(topic, id, logs, Optional.of(state));
            } else if (logs.containsKey(returning) && state.entryOf(returning) <= Replica.LOST) {
                compare(topic, logs, state);
            }
        }
    }

    /** Plans a partition that has had no leader since the repair. */
    private void decide(
            TopicState topic, PartitionId id, Map<Integer, LogSummary> logs, Optional<PartitionState> state) {
        Map<Integer, LogSummary> usable = new TreeMap<>(logs);
        usable.keySet().removeAll(lostBrokers);
        state.ifPresent(held -> held.repair().failed().forEach(usable::remove));
        long controllerEpoch = current.counter(MetadataKeys.CONTROLLER_EPOCH);
        PartitionRebuild partition =
                new PartitionRebuild(topic, id.partition(), usable, state, brokers, controllerEpoch);
        String name = topic.name() + "-" + id.partition();
        Key key = MetadataKeys.partitionState(topic.name(), id);
        if (partition.risks().isEmpty() || (returning == OPERATOR && lostBrokers.containsAll(partition.absent()))) {
            PartitionState resumed = partition.resumed();
            changes.put(key, MetadataJson.encode(resumed));
            partitions.add(partition.describe(resumed));
            partition.risks().forEach(risk -> risks.add(name + ": " + risk));
            logs.forEach((broker, log) -> {
                boolean isUncompared = !usable.containsKey(broker) && !usable.isEmpty() && log.endOffset() > 0;
                if (isUncompared || partition.diverged().contains(broker)) {
                    quarantine(broker, id);
                    warnings.add(RebuildPlanner.divergence(name, broker));
                }
            });
        } else if (returning == OPERATOR) {
            partition.absent().stream()
                    .filter(broker -> !lostBrokers.contains(broker))
                    .forEach(missing::add);
            warnings.add(name + " stays offline, and waits for brokers " + partition.absent());
        } else {
            changes.put(key, MetadataJson.encode(partition.held()));
        }
    }

    /** Compares the returning broker's log with the one that the partition has resumed with, which always stays. */
    private void compare(TopicState topic, Map<Integer, LogSummary> logs, PartitionState state) {
        LogSummary own = Objects.requireNonNull(logs.get(returning));
        // Release 0.6 drops the source from a state.
        LogSummary source = Optional.ofNullable(logs.get(state.repair().source()))
                .or(() -> logs.entrySet().stream()
                        .filter(log -> !brokers.areLate(Set.of(log.getKey())))
                        .map(Map.Entry::getValue)
                        .max(Comparator.comparing(LogSummary::end)))
                .orElse(new LogSummary(topic.name(), own.id(), List.of(), 0, 0, "", Optional.empty(), List.of()));
        // Only this broker may know of a lower min ISR, or of other replicas.
        ReplicaMetadata known = own.saved().orElse(new ReplicaMetadata(topic, state));
        List<Integer> replicas = known.state().assignment();
        long unknown = replicas.stream()
                .filter(broker -> broker != returning)
                .filter(broker -> (!logs.containsKey(broker) && state.isReplica(broker))
                        || BrokerSurvey.mayLackRecords(brokers.condition(broker), topic))
                .count();
        long copiesMin = Math.min(known.topic().minIsr(), replicas.size()) - unknown;
        LogChoice choice = new LogChoice(logs, Optional.of(state), broker -> broker == returning, copiesMin, true);
        LogChoice.Tail tail = choice.tails(source)
                .filter(each -> each.broker() == returning)
                .findAny()
                .orElse(null);
        if (tail != null && choice.isDiverged(tail, source)) {
            quarantine(returning, own.id());
            warnings.add(RebuildPlanner.divergence(topic.name() + "-" + own.id().partition(), returning));
        }
        boolean mayLackRecords = BrokerSurvey.mayLackRecords(brokers.condition(returning), known.topic());
        if (tail != null && tail.mayBeAcknowledged()) {
            declareLoss(own.id(), state, own, tail.from());
            if (choice.isUncompared(tail, source)) {
                warnings.add(topic.name() + "-" + own.id().partition() + ": the loss is only assumed: the records of"
                        + " broker " + returning + " " + LogChoice.UNCOMPARED);
            }
        } else if (copiesMin <= 1 && replicas.contains(returning) && mayLackRecords) {
            // It may have had the only copy of further records.
            declareLoss(own.id(), state, own, source.endOffset());
        }
    }

    /** Writes nothing if the state's loss covers the records already. */
    private void declareLoss(PartitionId id, PartitionState state, LogSummary given, long from) {
        int lastEpoch = Math.max(
                given.end().lastEpoch(),
                given.saved().map(saved -> saved.state().loss().leaderEpoch()).orElse(-1));
        if (state.loss().leaderEpoch() <= lastEpoch || from < state.loss().fromOffset()) {
            RecordLoss loss = new RecordLoss(Math.max(state.leaderEpoch(), lastEpoch) + 1, from);
            changes.put(MetadataKeys.partitionState(given.topic(), id), MetadataJson.encode(state.withLoss(loss)));
        }
        warnings.add(given.topic() + "-" + given.id().partition()
                + ": a loss of records that may have been acknowledged is declared: lostFrom=" + from + ", records="
                + (given.endOffset() > from ? given.endOffset() - from : "unknown"));
    }

    private void quarantine(int broker, PartitionId id) {
        diverged.computeIfAbsent(broker, first -> new TreeSet<>()).add(id.toString());
    }
}
