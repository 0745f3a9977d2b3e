package io.tidemark.metadata.rebuild;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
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
 * Continues a repair while the cluster serves (R41). It plans for a <i>late</i> broker, which has missed the repair and
 * now returns, or for an operator who decides the held partitions. It does no I/O, and {@link RepairSteps} writes its
 * plan. The inventories of the repair are still valid for this: the logs of a held partition do not change, and a
 * resumed partition has only appended to the log of its <i>source</i>, the broker whose log it resumed with.
 *
 * <table>
 * <caption>What an amendment does</caption>
 * <tr><th>It finds</th><th>Result</th></tr>
 * <tr><td>A held partition</td><td>It is planned again, and resumes or stays held ({@link #decide})</td></tr>
 * <tr><td>A resumed partition</td>
 * <td>Its history stays, because clients have used it. The late broker may have to declare a loss and quarantine its
 * log ({@link #compare})</td></tr>
 * <tr><td>A topic that only late brokers have</td>
 * <td>It is added, unless it was deleted or another topic has its name ({@link #adopt})</td></tr>
 * <tr><td>Further partitions, newer settings or a deletion of a stored topic</td>
 * <td>They apply, as far as the topic's use since the repair allows ({@link #amend})</td></tr>
 * </table>
 */
final class Amendment {
    /** Stands for the returning broker if an operator decides. */
    static final int OPERATOR = -1;

    private final List<Inventory> inventories;
    private final Map<Key, byte[]> stored;
    private final StaleMetadata current;
    private final BrokerSurvey brokers;
    /** The topics whose deletion a broker has seen, unlike those that the operator gives up. */
    private final Set<UUID> deleted;

    private final Set<Integer> lostBrokers;
    private final int returning;

    /** The values to write. They are written in this order, in several transactions, and the controller sees each. */
    private final Map<Key, byte[]> changes = new LinkedHashMap<>();

    private final Map<Integer, Set<String>> diverged = new TreeMap<>();
    private final List<Plan.Partition> partitions = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> risks = new ArrayList<>();
    private final Set<Integer> missing = new TreeSet<>();
    private final Set<UUID> givenUp = new TreeSet<>();

    /**
     * Prepares an amendment.
     *
     * @param inventories those of the repair, and those that late brokers have published since
     * @param late the brokers that have reported after the repair
     * @param returning the late broker to plan for, or {@link #OPERATOR}
     * @param lostBrokers the brokers whose logs the operator gives up
     */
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

    /**
     * Plans the changes. A topic that the operator gives up adds only a risk here. Deleting it would destroy its logs,
     * so the caller begins another repair for the topics in {@link #givenUp()}.
     */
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
        // The command rejects a plan with missing brokers. They are named only if no partition can resume, so that one
        // partition that still waits does not block the decision for the others.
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

    /**
     * Handles a topic that the returning broker has and the store lacks. It is added only if all its logs are on late
     * brokers. If a broker of the repair had one, the repair knew the topic, so it has been deleted since. A client may
     * also have created another topic with the name, and replacing that entry would drop the newer topic's records.
     */
    private void adopt(TopicSurvey survey, long nowMs) {
        Key key = MetadataKeys.topic(survey.name());
        byte[] namesake = changes.getOrDefault(key, stored.get(key));
        if (deleted.contains(survey.id())) {
            changes.put(MetadataKeys.tombstone(survey.id()), survey.tombstone(nowMs));
        } else if (brokers.areLate(survey.brokers()) && (namesake == null || MetadataJson.isNoTopic(namesake))) {
            TopicState topic = survey.rebuild(warnings);
            // The topic comes before its states, because a new controller would remove states that have no topic.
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

    /**
     * Declares a loss from offset 0 in the topic that has taken the name of the late broker's topic. The clients of the
     * name now read that one, and would otherwise get no sign that the earlier records are gone. It may have fewer
     * partitions, so the partition numbers wrap around.
     */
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

    /** Applies what the late broker knows of a topic that the store has, and then examines each partition. */
    private void amend(TopicSurvey survey, TopicState topic) {
        boolean isHeld = IntStream.range(0, topic.partitions())
                .mapToObj(number -> current.state(new PartitionId(topic.topicId(), number)))
                .allMatch(state -> state.isPresent() && state.get().repair().isHeld());
        // Only the late broker may have seen the topic's deletion. If a partition has resumed, it may have acknowledged
        // records since the repair, so the deletion applies only if all partitions are still held.
        if (isHeld && deleted.contains(topic.topicId())) {
            changes.put(MetadataKeys.DELETE_TOPICS.child(topic.name()), new byte[0]);
            return;
        }
        TopicState amended = survey.amend(topic, returning);
        // The states of further partitions come before the topic entry, whose count makes them exist.
        addPartitions(survey, amended, topic.partitions());
        // The settings come before the partitions that resume. If the backup has a retention of one day, and the late
        // broker knows of a change to a week, a leader would otherwise delete six days of records.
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
                // A large added topic takes several transactions, so a crash may have left it without some states. A
                // state that is stored but unreadable is not replaced.
                boolean isUnwritten = !stored.containsKey(MetadataKeys.partitionState(topic.name(), id));
                if (isUnwritten && brokers.areLate(survey.brokers())) {
                    decide(topic, id, logs, Optional.empty());
                }
            } else if (state.repair().isHeld() || (state.isr().isEmpty() && logs.containsKey(returning))) {
                // An empty ISR means that an operator has resumed the partition without any log. It has had no leader,
                // so it can still continue with the returning broker's log, and lose nothing.
                decide(topic, id, logs, Optional.of(state));
            } else if (logs.containsKey(returning) && state.entryOf(returning) <= Replica.LOST) {
                // The broker has no entry, or a marked one (R7e). With a valid entry, it is a member already.
                compare(topic, logs, state);
            }
        }
    }

    /** Plans a partition that has had no leader since the repair, by the same rules as the repair (R39, R40). */
    private void decide(
            TopicState topic, PartitionId id, Map<Integer, LogSummary> logs, Optional<PartitionState> state) {
        // An inventory still describes a log that has failed since the repair. The partition must not resume from that
        // log, whose records may be gone, nor from one that the operator has given up.
        Map<Integer, LogSummary> usable = new TreeMap<>(logs);
        usable.keySet().removeAll(lostBrokers);
        state.ifPresent(held -> held.repair().failed().forEach(usable::remove));
        long controllerEpoch = current.controllerEpoch();
        PartitionRebuild partition =
                new PartitionRebuild(topic, id.partition(), usable, state, brokers, controllerEpoch);
        String name = topic.name() + "-" + id.partition();
        Key key = MetadataKeys.partitionState(topic.name(), id);
        // An operator's consent covers a partition only if all its absent replicas are declared as lost.
        if (partition.risks().isEmpty() || (returning == OPERATOR && lostBrokers.containsAll(partition.absent()))) {
            PartitionState resumed = partition.resumed();
            changes.put(key, MetadataJson.encode(resumed));
            partitions.add(partition.describe(resumed));
            partition.risks().forEach(risk -> risks.add(name + ": " + risk));
            logs.forEach((broker, log) -> {
                // A log that was left out of the choice may have other records under the same epochs. The comparison of
                // epochs (R2) would not find them, and the broker would join the ISR with that log.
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
            // The partition stays held. The reason changes, and the state must list this broker if it has a log.
            changes.put(key, MetadataJson.encode(partition.held()));
        }
    }

    /**
     * Compares the returning broker's log with the one that the partition has resumed with, which always stays (R41).
     * Suppose that the source ended at 1,000 and this log ends at 1,010. With min ISR 2, ten records that no other
     * replica had were never committed, and the broker truncates them as a follower (R2). If they may be acknowledged,
     * it declares a loss from 1,000, and quarantines its log.
     */
    private void compare(TopicState topic, Map<Integer, LogSummary> logs, PartitionState state) {
        LogSummary own = Objects.requireNonNull(logs.get(returning));
        // Release 0.6 drops the source from a state. The most recent log of the repair then stands in for it, or an
        // empty log if the repair had none.
        LogSummary source = Optional.ofNullable(logs.get(state.repair().source()))
                .or(() -> logs.entrySet().stream()
                        .filter(log -> !brokers.areLate(Set.of(log.getKey())))
                        .map(Map.Entry::getValue)
                        .max(Comparator.comparing(LogSummary::end)))
                .orElse(new LogSummary(topic.name(), own.id(), List.of(), 0, 0, "", Optional.empty(), List.of()));
        // Only this broker may know of other replicas, or that min ISR was lowered to 1 after the backup. Under the
        // stored min ISR of 2, the records that it then committed alone would seem unacknowledged.
        ReplicaMetadata known = own.saved().orElse(new ReplicaMetadata(topic, state));
        List<Integer> replicas = known.state().assignment();
        // Each replica that is absent or may have lost records counts as a possible copy of the tail (R40).
        long unknown = replicas.stream()
                .filter(broker -> broker != returning)
                .filter(broker -> (!logs.containsKey(broker) && state.isReplica(broker))
                        || BrokerSurvey.mayLackRecords(brokers.condition(broker), topic.durability()))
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
        boolean mayLackRecords = BrokerSurvey.mayLackRecords(
                brokers.condition(returning), known.topic().durability());
        if (tail != null && tail.mayBeAcknowledged()) {
            declareLoss(own.id(), state, own, tail.from());
            if (choice.isUncompared(tail, source)) {
                warnings.add(topic.name() + "-" + own.id().partition() + ": the loss is only assumed: the records of"
                        + " broker " + returning + " " + LogChoice.UNCOMPARED);
            }
        } else if (copiesMin <= 1 && replicas.contains(returning) && mayLackRecords) {
            // The broker may have committed records alone, and then lost them in a power failure, so that its log shows
            // no tail. If a commit needed another replica that is intact, the repair has seen every such record.
            declareLoss(own.id(), state, own, source.endOffset());
        }
    }

    /**
     * Declares a loss from an offset. A loss covers only the records of earlier epochs (R18), so it starts a leader
     * epoch above the current one and those of the given log. Nothing is written if the state's loss covers the records
     * already, as when the broker repeats its amendment after a crash.
     */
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
