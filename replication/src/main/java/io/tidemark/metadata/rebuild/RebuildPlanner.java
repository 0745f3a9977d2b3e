package io.tidemark.metadata.rebuild;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.move.MoveFailure;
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

/**
 * Computes the new content of the store from the brokers' inventories and the store's old content (R38 to R40). It
 * decides which brokers and topics exist, and leaves each partition to {@code PartitionRebuild}. It does no I/O. The
 * package's comment defines the terms, and has an example.
 *
 * <p>The mode follows from the entry point, and from whether running brokers have made the inventories:
 *
 * <table>
 * <caption>Modes of the planner</caption>
 * <tr><th>Mode</th><th>Entry point</th><th>Absent or damaged replicas are a risk</th>
 * <th>A partition with a risk</th><th>The logs of a topic that is given up</th></tr>
 * <tr><td>The brokers repair the store by themselves</td><td>{@code repair}</td>
 * <td>If they may have had every copy of a committed record</td><td>Is held without a leader</td>
 * <td>Are quarantined</td></tr>
 * <tr><td>An operator ends a repair of a fenced store, with {@code metadata rebuild --live}</td><td>{@code plan}</td>
 * <td>If they may have had every copy of a committed record</td><td>Resumes and declares a loss</td>
 * <td>Are quarantined</td></tr>
 * <tr><td>An operator rebuilds a stopped cluster, with {@code metadata rebuild}</td><td>{@code plan}</td>
 * <td>Always</td><td>Resumes and declares a loss</td><td>Are deleted</td></tr>
 * </table>
 *
 * <p>In the last two modes, the command writes a plan with risks only if the operator consents. Once a repair has
 * removed its fence, {@code Amendment} plans instead of this class.
 */
public final class RebuildPlanner {
    /**
     * Added to epochs and revisions (R39). An epoch in which nothing was written leaves no trace on disk, so the logs
     * may end in epoch 6 although the cluster had reached 8. If the rebuild continued with 7, it would use two epochs
     * again, and whoever has seen epoch 8 would take the new states for outdated ones.
     */
    static final int EPOCH_MARGIN = StoreRollback.REBUILD_EPOCH_MARGIN;

    static final String GIVEN_UP = "brokers will quarantine the logs of a topic declared as deleted: ";

    private final List<Inventory> inventories;
    private final StaleMetadata stale;
    private final BrokerSurvey brokers;
    /** Whether a partition with a risk is held (R40). Otherwise it resumes, and the plan needs consent. */
    private final boolean holds;
    /** The brokers that are declared as lost or have a replica after the rebuild. */
    private final Set<Integer> needed;

    private final Map<Key, byte[]> values;
    private final List<Plan.Partition> partitions = new ArrayList<>();
    /** The logs that each broker must quarantine before it registers (R39), one partition on each line. */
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

    /**
     * Plans what the brokers write without an operator, and holds every partition that has a risk (R40).
     *
     * @param remembered the partitions of which no replica has reported, as the planning broker last saw them. A topic
     *     that was created after the backup, and only on an absent broker, is in neither the store nor an inventory.
     *     Without this it would vanish instead of being held, and a client could create another one with its name
     */
    static Plan repair(
            List<Inventory> inventories,
            Map<Key, byte[]> stored,
            Map<PartitionId, ReplicaMetadata> remembered,
            long nowMs) {
        StaleMetadata stale = new StaleMetadata(stored);
        remembered.forEach(stale::remember);
        // The command may have begun this repair to give up topics. It has then stored their ids with the fence (R41).
        Set<UUID> givenUp = new TreeSet<>(stale.topics().keySet());
        givenUp.removeIf(id -> !stored.containsKey(MetadataKeys.GIVEN_UP.child(id.toString())));
        return new RebuildPlanner(inventories, stale, Set.of(), true).plan(Set.of(), givenUp, nowMs);
    }

    /**
     * Plans with an operator's decisions, and resumes every partition.
     *
     * @param lostBrokers the brokers that the operator declares as lost, so that the plan does not wait for them
     * @param deletedTopics the topics that the operator gives up
     */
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
        // Brokers reject a controller with an older epoch than they have seen (R12). The margin also shows an absent
        // broker that it has missed a rebuild (R41).
        long controllerEpoch = EPOCH_MARGIN
                + inventories.stream().mapToLong(Inventory::controllerEpoch).reduce(stale.controllerEpoch(), Math::max);
        values.put(MetadataKeys.CONTROLLER_EPOCH, MetadataJson.encodeNumber(controllerEpoch));
        inventories.forEach(this::addBroker);
        if (stale.incarnations().isEmpty() && !brokers.areRunning()) {
            warnings.add("the store lists no brokers, so check that these are all: brokers=" + brokers.present()
                    + "; if one was left out, rebuild again with it before starting any broker");
        }
        Map<UUID, TopicSurvey> topics = TopicSurvey.all(inventories, stale);
        // A topic that was deleted after the backup is in the store again, and a broker that missed the deletion may
        // still have its logs. It stays deleted if a reporting broker has seen the deletion, unless that broker has
        // missed an earlier repair (R38).
        for (UUID id : brokers.deletedTopics()) {
            TopicSurvey topic = topics.remove(id);
            if (topic != null) {
                addTombstone(topic, nowMs);
                warnings.add("a topic stays deleted, because a broker has seen its deletion: " + topic);
            }
        }
        deletedTopics.forEach(id -> declareDeleted(id, topics.remove(id), nowMs));
        selectTopics(topics.values()).forEach(topic -> addTopic(topic, controllerEpoch));
        // This must follow the topics, because their assignments show which brokers are needed.
        reportMissingBrokers();
        diverged.forEach((broker, logs) -> values.put(
                MetadataKeys.divergedLogs(broker, brokers.incarnation(broker)),
                logs.toString().getBytes(UTF_8)));
        Set<Integer> absent = new TreeSet<>(needed);
        absent.addAll(brokers.lost());
        absent.removeAll(brokers.present());
        for (int broker : absent) {
            // The backup may have incarnation 4 of a broker that the others have seen with 9. If its disk is replaced,
            // it would otherwise repeat the numbers from 5 to 9 (R6).
            values.put(MetadataKeys.brokerIncarnation(broker), MetadataJson.encodeNumber(brokers.lastSeen(broker)));
            // The checkpoint 0 makes the broker amend the repair before it registers (R41). Its logs were not compared,
            // and may have acknowledged records that the partitions now lack.
            values.put(MetadataKeys.brokerCheckpoint(broker), MetadataJson.encodeNumber(0));
        }
        Set<Integer> missing = new TreeSet<>(absent);
        missing.retainAll(needed);
        missing.removeAll(lostBrokers);
        // The brokers wait briefly even for a broker without known replicas, which may have topics that no other knows.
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

    /**
     * Returns whether the store must stay fenced until further brokers report or an operator decides (R38). That is so
     * if two topics have one name, if every partition is held and at least as many brokers are missing as have
     * reported, or if a stored report is from release 0.6 and the plan has a risk or lacks a broker. That release
     * cannot hold a partition.
     */
    private boolean isBlocked(Set<Integer> missing) {
        // Suppose that only broker 1 of three has reported, and that every partition is held. Opening the store would
        // only let clients create topics again that brokers 2 and 3 may have, and their names would then conflict.
        boolean servesNothing = missing.size() >= brokers.present().size()
                && partitions.stream()
                        .allMatch(partition -> partition.state().repair().isHeld());
        boolean isComplete = missing.isEmpty() && risks.isEmpty();
        return !conflicts.isEmpty() || servesNothing || !(isComplete || brokers.knowHolds());
    }

    /**
     * Adds a risk for each broker that is needed but has no current inventory. A broker without replicas was probably
     * emptied and removed, so its absence gets only a warning and needs no consent.
     */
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
        // With running brokers, each partition decides whether it has enough other replicas (R40), so a damaged
        // directory is only a warning here. In a stopped cluster it always needs consent (R39).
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

    /**
     * Leaves out a topic that the operator gives up. With running brokers it gets no tombstone, because that would make
     * them delete its logs. They quarantine the logs instead (R41). An id that has only a tombstone is accepted, so
     * that the same command can run again.
     */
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
            // For example, one broker has created a topic again on the restored store, and another has the original.
            // Both may have acknowledged records, so only an operator may choose (R38).
            if (other != null) {
                conflicts.add("two topics have one name: (" + other + ") and (" + topic
                        + "); name the one to give up with --deleted-topic");
            }
        }
        // The store may have a topic of which no broker has a log. If all brokers have reported and are intact, it was
        // deleted after the backup. Otherwise its logs may be on an absent broker, or a power failure may have removed
        // them. The topic then stays, so that its loss is not silent, unless a topic with logs has its name.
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
            // Only an operator may accept a risk, so the brokers hold such a partition and resume the others (R40).
            boolean isHeld = holds && !partition.risks().isEmpty();
            PartitionState state = isHeld ? partition.held() : partition.resumed();
            String name = topic.name() + "-" + number;
            values.put(MetadataKeys.partitionState(topic.name(), id), MetadataJson.encode(state));
            partitions.add(partition.describe(state));
            partition.replicas().forEach(needed::add);
            // A held partition quarantines nothing yet, because the later decision may choose another log.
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
