package io.tidemark.rebuild;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Key;
import io.tidemark.image.TopicState;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.move.MoveFailure;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.StoreRollback;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Computes the new content of the store from the inventories and its old content. Pure. */
public final class RebuildPlanner {
    /** Added to epochs and revisions, because those in which nothing was written leave no trace on disk. */
    static final int EPOCH_MARGIN = StoreRollback.REBUILD_EPOCH_MARGIN;

    static final String GIVEN_UP = "brokers will quarantine the logs of a topic declared as deleted: ";

    private static final long PRODUCER_ID_MARGIN = 1L << 32;

    private final List<Inventory> inventories;
    private final StaleMetadata stale;
    private final BrokerSurvey brokers;
    /** Whether a partition with a risk is held. Otherwise the plan needs consent. */
    private final boolean holds;
    /** The brokers that are declared as lost or have a replica after the rebuild. */
    private final Set<Integer> needed;

    private final Map<Key, byte[]> values;
    private final List<Plan.Partition> partitions = new ArrayList<>();
    private final Map<Integer, StringJoiner> diverged = new TreeMap<>();
    private final List<String> warnings;
    private final List<String> conflicts = new ArrayList<>();
    private final List<String> risks = new ArrayList<>();

    private RebuildPlanner(List<Inventory> inventories, StaleMetadata stale, Set<Integer> lostBrokers, boolean holds) {
        this.holds = holds;
        this.inventories = inventories;
        this.stale = stale;
        this.brokers = new BrokerSurvey(inventories, stale, stale.incarnations(), lostBrokers, Set.of());
        this.needed = new HashSet<>(lostBrokers);
        this.values = new HashMap<>(stale.retained());
        this.warnings = new ArrayList<>(stale.warnings());
    }

    /** Plans what brokers write without an operator. {@code remembered} has partitions that no inventory describes. */
    static Plan repair(
            List<Inventory> inventories,
            Map<Key, byte[]> stored,
            Map<PartitionId, ReplicaMetadata> remembered,
            long nowMs) {
        StaleMetadata stale = new StaleMetadata(stored);
        remembered.forEach(stale::remember);
        Set<UUID> givenUp = new TreeSet<>(stale.topics().keySet());
        givenUp.removeIf(id -> !stored.containsKey(MetadataKeys.GIVEN_UP.child(id.toString())));
        return new RebuildPlanner(inventories, stale, Set.of(), true).plan(Set.of(), givenUp, nowMs);
    }

    /** Plans with an operator's decisions, and resumes every partition. */
    public static Plan plan(
            List<Inventory> inventories,
            Map<Key, byte[]> stored,
            Set<Integer> lostBrokers,
            Set<UUID> deletedTopics,
            long nowMs) {
        return new RebuildPlanner(inventories, new StaleMetadata(stored), lostBrokers, false)
                .plan(lostBrokers, deletedTopics, nowMs);
    }

    private Plan plan(Set<Integer> lostBrokers, Set<UUID> deletedTopics, long nowMs) {
        long controllerEpoch = EPOCH_MARGIN
                + inventories.stream()
                        .mapToLong(Inventory::controllerEpoch)
                        .reduce(stale.counter(MetadataKeys.CONTROLLER_EPOCH), Math::max);
        // Derived from the epoch, so that it also exceeds the ids issued after an earlier rebuild.
        long producerIds = Math.max(
                controllerEpoch * PRODUCER_ID_MARGIN, stale.counter(MetadataKeys.PRODUCER_IDS) + PRODUCER_ID_MARGIN);

        values.put(MetadataKeys.CONTROLLER_EPOCH, MetadataJson.encodeNumber(controllerEpoch));
        values.put(MetadataKeys.PRODUCER_IDS, MetadataJson.encodeNumber(producerIds));
        inventories.forEach(this::addBroker);
        if (stale.incarnations().isEmpty() && !brokers.areRunning()) {
            warnings.add("the store lists no brokers, so check that these are all: brokers=" + brokers.present()
                    + "; if one was left out, rebuild again with it before starting any broker");
        }
        Map<UUID, TopicSurvey> topics = TopicSurvey.all(inventories, stale);
        for (UUID id : brokers.deletedTopics()) {
            TopicSurvey topic = topics.remove(id);
            if (topic != null) {
                addTombstone(topic, nowMs);
                warnings.add("a topic stays deleted, because a broker has seen its deletion: " + topic);
            }
        }
        deletedTopics.forEach(id -> declareDeleted(id, topics.remove(id), nowMs));
        selectTopics(topics.values()).forEach(topic -> addTopic(topic, controllerEpoch));
        reportMissingBrokers();
        diverged.forEach((broker, logs) -> values.put(
                MetadataKeys.divergedLogs(broker, brokers.incarnation(broker)),
                logs.toString().getBytes(UTF_8)));
        Set<Integer> absent = new TreeSet<>(needed);
        absent.addAll(brokers.lost());
        absent.removeAll(brokers.present());
        for (int broker : absent) {
            values.put(MetadataKeys.brokerIncarnation(broker), MetadataJson.encodeNumber(brokers.lastSeen(broker)));
            // If it returns, it compares its logs before it registers (R41).
            values.put(MetadataKeys.brokerCheckpoint(broker), MetadataJson.encodeNumber(0));
        }
        Set<Integer> missing = new TreeSet<>(absent);
        missing.retainAll(needed);
        missing.removeAll(lostBrokers);
        Plan.Wait wait = absent.isEmpty() ? Plan.Wait.NONE : Plan.Wait.BRIEFLY;
        return new Plan(
                values,
                partitions,
                warnings,
                risks,
                conflicts,
                missing,
                isBlocked(missing) ? Plan.Wait.INDEFINITELY : wait);
    }

    private boolean isBlocked(Set<Integer> missing) {
        // Clients of such a cluster could only create topics again that the missing brokers may have.
        boolean servesNothing = missing.size() >= brokers.present().size()
                && partitions.stream()
                        .allMatch(partition -> partition.state().repair().isHeld());
        boolean isComplete = missing.isEmpty() && risks.isEmpty();
        return !conflicts.isEmpty() || servesNothing || !(isComplete || brokers.knowHolds());
    }

    /** A broker without replicas was probably emptied and removed, so its absence needs no consent. */
    private void reportMissingBrokers() {
        List<String> missing = new ArrayList<>();
        for (int broker : brokers.lost()) {
            if (needed.contains(broker)) {
                missing.add(
                        "broker " + broker + " has no current data directory; topics that only it held may be missing");
            } else {
                warnings.add(
                        "broker " + broker + " has no data directory and no known replica, and is taken as" + " retired"
                                + (brokers.areRunning()
                                        ? ""
                                        : "; if it is not, rebuild again with it before starting any broker"));
            }
        }
        risks.addAll(0, missing);
    }

    private void addBroker(Inventory inventory) {
        int broker = inventory.brokerId();
        values.put(MetadataKeys.brokerIncarnation(broker), MetadataJson.encodeNumber(brokers.incarnation(broker)));
        // Running brokers need consent only for the partitions that have too few other replicas.
        List<String> damage = brokers.areRunning() ? warnings : risks;
        if (inventory.condition() == Condition.FLUSHED_LOST) {
            damage.add("broker " + broker + " has a log that failed, shrank or disappeared");
        } else if (inventory.condition() == Condition.UNFLUSHED_LOST) {
            warnings.add(
                    "broker " + broker + " did not shut down cleanly and may have lost writes that were not fsynced");
        }
        if (!inventory.unidentified().isEmpty()) {
            damage.add("broker " + broker + " has logs without a readable partition.metadata: logs="
                    + inventory.unidentified());
        }
        if (!inventory.strays().isEmpty()) {
            warnings.add("broker " + broker + " has stray logs, which are not used: directories=" + inventory.strays()
                    + "; to use one, rename it to TOPIC-PARTITION and rebuild again before starting any broker");
        }
    }

    private void addTombstone(TopicSurvey topic, long nowMs) {
        values.put(MetadataKeys.tombstone(topic.id()), topic.tombstone(nowMs));
    }

    private void quarantine(int broker, PartitionId id) {
        diverged.computeIfAbsent(broker, first -> new StringJoiner("\n")).add(id.toString());
    }

    private void declareDeleted(UUID id, @Nullable TopicSurvey topic, long nowMs) {
        if (topic != null && brokers.areRunning()) {
            topic.forEachLog((broker, log) -> quarantine(broker, log.id()));
            risks.add(GIVEN_UP + topic);
        } else if (topic != null) {
            addTombstone(topic, nowMs);
            risks.add("brokers will delete the logs of a topic declared as deleted: " + topic);
        } else if (!values.containsKey(MetadataKeys.tombstone(id))) {
            throw unknownTopic(id);
        }
    }

    static MoveFailure unknownTopic(UUID id) {
        return new MoveFailure("no data directory has the topic declared as deleted: topicId=" + id + "; check the id");
    }

    /** Returns the topics that still exist, one for each name. */
    private Collection<TopicSurvey> selectTopics(Collection<TopicSurvey> topics) {
        Map<Boolean, List<TopicSurvey>> byHasLogs = topics.stream()
                .filter(topic -> !stale.isDeleted(topic.name(), topic.id()))
                .collect(Collectors.partitioningBy(TopicSurvey::hasLogs));
        Map<String, TopicSurvey> selected = new TreeMap<>();
        for (TopicSurvey topic : byHasLogs.getOrDefault(true, List.of())) {
            TopicSurvey other = selected.put(topic.name(), topic);
            if (other != null) {
                conflicts.add("two topics have one name: (" + other + ") and (" + topic
                        + "); name the one to give up with --deleted-topic");
            }
        }
        boolean mayLackLogs = !brokers.lost().isEmpty()
                || inventories.stream()
                        .anyMatch(inventory -> brokers.condition(inventory.brokerId()) != Condition.INTACT
                                || !inventory.unidentified().isEmpty());
        for (TopicSurvey topic : byHasLogs.getOrDefault(false, List.of())) {
            if (!mayLackLogs || selected.putIfAbsent(topic.name(), topic) != null) {
                warnings.add("a topic in the store has no logs and is taken as deleted: " + topic);
            }
        }
        return selected.values();
    }

    static String divergence(String partition, int broker) {
        return partition + ": the log of broker " + broker + " has diverged or cannot be compared; that broker"
                + " keeps it in a directory whose name ends with -stray, and copies the chosen log";
    }

    private void addTopic(TopicSurvey survey, long controllerEpoch) {
        TopicState topic = survey.rebuild(warnings);
        values.put(MetadataKeys.topic(topic.name()), MetadataJson.encode(topic));
        for (int number = 0; number < topic.partitions(); number++) {
            PartitionId id = new PartitionId(topic.topicId(), number);
            PartitionRebuild partition = new PartitionRebuild(
                    topic, number, survey.logsOf(number), stale.state(id), brokers, controllerEpoch);
            boolean isHeld = holds && !partition.risks().isEmpty();
            PartitionState state = isHeld ? partition.held() : partition.resumed();
            String name = topic.name() + "-" + number;
            values.put(MetadataKeys.partitionState(topic.name(), id), MetadataJson.encode(state));
            partitions.add(partition.describe(state));
            partition.replicas().forEach(needed::add);
            for (int broker : isHeld ? List.<Integer>of() : partition.diverged()) {
                quarantine(broker, id);
                warnings.add(divergence(name, broker));
            }
            for (String risk : partition.risks()) {
                risks.add(name + ": " + risk);
            }
        }
    }
}
