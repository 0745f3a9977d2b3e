package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Adds replicas to the partitions of topics without a replication factor, until each has three, or one on
 * every running broker.
 *
 * <p>Each step is an ordinary reassignment that adds one broker. The effective min ISR therefore rises only once the
 * new replica is in sync, and a new controller continues from the partition states. A step that
 * {@linkplain GrowthTargets makes no progress} gets another broker, or is cancelled.
 *
 * <p>A partition whose replicas an operator chooses leaves the topic's {@link GrowthScope}. That is stored before the
 * reassignment, so that no controller can see the result and add a replica to it.
 */
public final class ReplicaGrowth {
    /** The partitions that copy their log to a new replica at the same time. */
    static final int COPIES_MAX = 32;

    private static final long STORE_INTERVAL_NS = 50_000_000L;

    private final TopicRequestHandler topics;
    private final DrainedBrokers drained;
    private final GrowthTargets targets;
    private final Set<PartitionId> copying = new HashSet<>();
    private final Set<PartitionId> queued = new LinkedHashSet<>();
    /** The partitions that must leave the stored scope, by topic id. */
    private final Map<UUID, BigInteger> toFix = new LinkedHashMap<>();

    private boolean hasStored;
    private long storedNs;

    ReplicaGrowth(TopicRequestHandler topics, DrainedBrokers drained, GrowthTargets targets) {
        this.targets = targets;
        this.topics = topics;
        this.drained = drained;
    }

    /** Returns the next step of a partition, or queues the partition until {@link #tick} returns it. */
    Optional<PartitionState> next(
            PartitionId id, PartitionState state, Supplier<Map<Integer, BrokerRegistration>> live) {
        TopicState topic = topics.find(id.topicId());
        if (topic == null
                || !lacksReplicas(topic, id, state)
                || toFix.getOrDefault(id.topicId(), BigInteger.ZERO).testBit(id.partition())) {
            forget(id);
            return Optional.empty();
        }
        Map<Integer, BrokerRegistration> liveBrokers = live.get();
        boolean isLed = LeaderSelector.isAlive(state.leader(), liveBrokers);
        if (isLed
                && state.adding().stream()
                        .anyMatch(broker -> liveBrokers.containsKey(broker) && isBehind(state, broker))) {
            queued.remove(id);
            copying.add(id);
            return whileCopying(id, state, liveBrokers);
        }
        targets.forget(id);
        Optional<PartitionState> step =
                isLed && mayAdd(state, liveBrokers) ? withNewReplica(id, state, liveBrokers) : Optional.empty();
        if (step.isEmpty()) {
            forget(id);
        } else if (!copying.contains(id)) {
            queued.add(id);
            return Optional.empty();
        }
        return step;
    }

    private Optional<PartitionState> whileCopying(
            PartitionId id, PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        BrokerRegistration added =
                isStep(state) ? liveBrokers.get(state.adding().get(0)) : null;
        if (added == null) {
            targets.forget(id);
            return Optional.empty();
        }
        targets.watch(id, processOf(added));
        if (!targets.avoids(processOf(added))) {
            return Optional.empty();
        }
        return withNewReplica(id, state, liveBrokers)
                .or(() -> Optional.ofNullable(PartitionReassignment.cancel(id.toString(), state, liveBrokers)
                        .next()));
    }

    private static Replica processOf(BrokerRegistration broker) {
        return new Replica(broker.broker(), broker.incarnation());
    }

    private static boolean isStep(PartitionState state) {
        return state.removing().isEmpty() && state.adding().size() == 1;
    }

    /** The groups topic also follows the fsynced topics, even if an operator has chosen its replicas. */
    private boolean lacksReplicas(TopicState topic, PartitionId id, PartitionState state) {
        return topic.lacksReplicas(id.partition(), state)
                || (topic.isInternal()
                        && state.assignment().size()
                                < topics.groupsReplication().replicas());
    }

    private static boolean isBehind(PartitionState state, int broker) {
        return state.isrIncarnation(broker) < 0;
    }

    /** A step whose new broker is gone is replaced. */
    private static boolean mayAdd(PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        return !state.isReassigning()
                || (isStep(state) && !liveBrokers.containsKey(state.adding().get(0)));
    }

    private Optional<PartitionState> withNewReplica(
            PartitionId id, PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        List<String> racks = liveBrokers.values().stream()
                .filter(broker -> state.assignment().contains(broker.broker()))
                .map(BrokerRegistration::rack)
                .filter(rack -> !rack.isEmpty())
                .toList();
        List<BrokerRegistration> free = liveBrokers.values().stream()
                .filter(broker -> broker.isRunning()
                        && !drained.excludes(broker)
                        && !targets.avoids(processOf(broker))
                        && !state.isReplica(broker.broker()))
                .toList();
        boolean hasOtherRack = free.stream().anyMatch(broker -> !racks.contains(broker.rack()));
        List<Integer> candidates = free.stream()
                .filter(broker -> !hasOtherRack || !racks.contains(broker.rack()))
                .map(BrokerRegistration::broker)
                .sorted()
                .toList();
        if (candidates.isEmpty()) {
            return Optional.empty();
        }
        // The broker and its position vary, to spread the replicas and the preferred leaders.
        int turn = (id.topicId().hashCode() >>> 2) + id.partition();
        List<Integer> target = new ArrayList<>(state.assignment());
        target.add(turn % (target.size() + 1), candidates.get(turn % candidates.size()));
        return Optional.ofNullable(PartitionReassignment.start(id.toString(), state, target, liveBrokers)
                .next());
    }

    /**
     * Returns whether an operator's reassignment must wait until its partition has left the stored scope, and arranges
     * for that. A target that keeps all replicas and uses every running broker is what growth would choose too.
     * Drained brokers do not count, as long as their replicas are replaced.
     */
    boolean defers(
            PartitionId id, PartitionState state, List<Integer> target, Map<Integer, BrokerRegistration> liveBrokers) {
        TopicState topic = topics.find(id.topicId());
        if (topic == null
                || !topic.grows(id.partition())
                || Math.min(target.size(), state.assignment().size()) >= GrowthScope.REPLICAS) {
            return false;
        }
        if (target.size() >= state.assignment().size()
                && Stream.concat(state.assignment().stream(), state.adding().stream())
                        .allMatch(broker -> target.contains(broker) || drained.excludes(broker, liveBrokers))
                && drained.without(liveBrokers).values().stream()
                        .allMatch(broker -> !broker.isRunning() || target.contains(broker.broker()))) {
            return false;
        }
        boolean mayLackLog = state.waitsForRepair() || !state.loss().isNone();
        if (mayLackLog && topics.repairRejection(topic).isPresent()) {
            // The scope cannot change, and the reassignment may be the only way to give the partition a broker.
            return false;
        }
        toFix.merge(id.topicId(), BigInteger.ONE.shiftLeft(id.partition()), BigInteger::or);
        return true;
    }

    /** Stores changed scopes, and returns the queued partitions that may take their next step. */
    List<PartitionId> tick(long nowNs) {
        if (!toFix.isEmpty() && (!hasStored || nowNs - storedNs >= STORE_INTERVAL_NS)) {
            hasStored = true;
            storedNs = nowNs;
            for (UUID topicId : List.copyOf(toFix.keySet())) {
                if (topics.fixReplicas(topicId, toFix.getOrDefault(topicId, BigInteger.ZERO))) {
                    toFix.remove(topicId);
                }
            }
        }
        if (queued.isEmpty() || copying.size() >= COPIES_MAX) {
            return List.of();
        }
        List<PartitionId> admitted = new ArrayList<>();
        for (Iterator<PartitionId> ids = queued.iterator(); ids.hasNext() && copying.size() < COPIES_MAX; ) {
            PartitionId id = ids.next();
            ids.remove();
            copying.add(id);
            admitted.add(id);
        }
        return admitted;
    }

    /** Frees the place of a partition that has no step to take. */
    void forget(PartitionId id) {
        queued.remove(id);
        copying.remove(id);
        targets.forget(id);
    }
}
