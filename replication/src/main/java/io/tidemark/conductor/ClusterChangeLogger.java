package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs departures of other brokers, and leader and ISR changes of the partitions that this broker leads. Reasons are
 * determined when a line is written, because the watch can report a shutdown after its first effects. It can also
 * skip the LEAVING status, so a reason never claims a crash. The controller also logs partitions without a leader,
 * and those that wait for more replicas.
 */
final class ClusterChangeLogger {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterChangeLogger.class);

    /** The time for the watch to catch up before a closed port or a missing leader is reported. */
    private static final long GRACE_NS = TimeUnit.SECONDS.toNanos(1);

    private final int brokerId;
    private final ClusterView view;
    private final PartitionLogBatcher batcher;
    private final BooleanSupplier isStoreLocal;
    private final Map<PartitionId, Shrink> shrinks = new HashMap<>();
    private final Map<Integer, Long> leavingIncarnations = new HashMap<>();
    private final Map<Integer, Long> unreachableIncarnations = new HashMap<>();
    private final List<Suspect> suspects = new ArrayList<>();
    /** The last logged reason of each offline partition. */
    private final Map<PartitionId, String> offline = new HashMap<>();

    private final Set<PartitionId> growing = new HashSet<>();
    private Map<Integer, BrokerRegistration> brokers = Map.of();
    private Map<PartitionId, String> offlineReasons = Map.of();
    private boolean isController;
    private boolean isOfflineStale;
    private long offlineDueNs;

    private record Shrink(PartitionState proposed, Map<Integer, String> reasons) {}

    private record Suspect(Replica process, long dueNs) {}

    ClusterChangeLogger(int brokerId, ClusterView view, PartitionLogBatcher batcher, BooleanSupplier isStoreLocal) {
        this.isStoreLocal = isStoreLocal;
        this.brokerId = brokerId;
        this.view = view;
        this.batcher = batcher;
    }

    void brokersChanged() {
        Map<Integer, BrokerRegistration> before = brokers;
        brokers = view.registrations();
        brokers.values().stream()
                .filter(broker -> !broker.isRunning())
                .forEach(broker -> leavingIncarnations.put(broker.broker(), broker.incarnation()));
        for (BrokerRegistration old : before.values()) {
            if (old.broker() != brokerId && !old.isSameProcess(brokers.get(old.broker()))) {
                LOG.info(
                        "Broker {} left the cluster: {}; incarnation={}, brokerId={}",
                        old.broker(),
                        old.isRunning() ? "its session ended" : "it shut down cleanly",
                        old.incarnation(),
                        brokerId);
            }
        }
        shrinks.keySet().retainAll(view.partitions());
        isOfflineStale = isController;
        batcher.resetBackoff();
    }

    void probeFailed(int broker, long incarnation, long nowNs) {
        unreachableIncarnations.put(broker, incarnation);
        suspects.add(new Suspect(new Replica(broker, incarnation), nowNs + GRACE_NS));
    }

    void isrProposed(PartitionId id, PartitionState proposed, Map<Integer, String> shrinkReasons) {
        shrinks.put(id, new Shrink(proposed, shrinkReasons));
    }

    void stateChanged(@Nullable StoredPartition previous, StoredPartition current) {
        PartitionState after = current.state();
        String name = view.nameOf(current.id());
        LOG.debug("New state of {}: {}; brokerId={}", name, after, brokerId);
        isOfflineStale = isController;
        Shrink shrink = shrinks.remove(current.id());
        if (previous == null || after.leader().broker() != brokerId) {
            return;
        }
        PartitionState before = previous.state();
        if (!before.loss().equals(after.loss())) {
            // Only an election declares a loss first, and its offset later.
            boolean isElection = after.loss().fromOffset() < 0
                    || before.loss().leaderEpoch() == after.loss().leaderEpoch();
            LOG.warn(
                    "{}: broker {} leads {} and committed records may be lost; leaderEpoch={}, lostFrom={}",
                    isElection ? "Unclean leader election" : "Declared loss",
                    brokerId,
                    name,
                    after.loss().leaderEpoch(),
                    after.loss().fromOffset() < 0
                            ? "unknown"
                            : Long.toString(after.loss().fromOffset()));
        }
        if (before.leader().broker() != brokerId) {
            String from = before.leader().isNone()
                    ? "none"
                    : "broker " + before.leader().broker();
            batcher.add(
                    Level.INFO,
                    "Moving leadership of",
                    name,
                    " from " + from + " to broker " + brokerId,
                    () -> electionReason(before.leader(), after));
        }
        isrChanged(name, before, after, shrink != null && shrink.proposed.equals(after) ? shrink.reasons : Map.of());
    }

    private void isrChanged(String name, PartitionState before, PartitionState after, Map<Integer, String> reasons) {
        List<Replica> removed = before.isrMissingFrom(after);
        List<Replica> added = after.isrMissingFrom(before);
        String change = " from " + ids(before.isr()) + " to " + ids(after.isr());
        String belowMin = after.hasMinIsr()
                ? ""
                : "; below min ISR " + after.effectiveMinIsr() + ", so writes with acks ALL are rejected";
        if (!removed.isEmpty()) {
            Supplier<String> reason = () -> removed.stream()
                    .map(member -> removalReason(member, after, reasons.get(member.broker())))
                    .collect(Collectors.joining(", ", "", belowMin));
            String event = added.isEmpty() ? "Shrinking ISR of" : "Changing ISR of";
            batcher.add(after.hasMinIsr() ? Level.INFO : Level.WARN, event, name, change, reason);
        } else if (before.hasMinIsr() && !after.hasMinIsr()) {
            batcher.add(Level.WARN, "Raising min ISR of", name, "", () -> "the configuration changed" + belowMin);
        } else if (!added.isEmpty()) {
            String restored = after.hasMinIsr() && !before.hasMinIsr() ? "; min ISR is restored" : "";
            String reason = added.stream()
                    .map(member -> "broker " + member.broker() + " has caught up")
                    .collect(Collectors.joining(", ", "", restored));
            batcher.addWithBackoff("Expanding ISR of", name, change, reason);
        }
    }

    private String electionReason(Replica oldLeader, PartitionState after) {
        if (oldLeader.isNone()) {
            return "there was no leader";
        }
        if (!after.isr().contains(oldLeader)) {
            return removalReason(oldLeader, after, null);
        }
        if (after.yieldedBy().equals(oldLeader)) {
            return "broker " + oldLeader.broker()
                    + " has deleted records for its lower data.bytes.max or default retention";
        }
        return after.assignment().get(0) == brokerId ? "it is the preferred leader" : "the controller elected it";
    }

    private String removalReason(Replica member, PartitionState after, @Nullable String leadersReason) {
        String reason;
        if (!after.isReplica(member.broker())) {
            reason = "was removed by a reassignment";
        } else if (member.isLost()) {
            reason = "has a failed log";
        } else if (isIn(leavingIncarnations, member)) {
            reason = "is shutting down";
        } else if (leadersReason != null) {
            reason = leadersReason;
        } else if (!isRegistered(member)) {
            reason = brokers.containsKey(member.broker()) ? "has a new incarnation" : "is no longer registered";
        } else {
            reason = isIn(unreachableIncarnations, member)
                    ? "is unreachable"
                    : "resigned or was removed by the controller";
        }
        return "broker " + member.broker() + " " + reason;
    }

    void tick(long nowNs, Coordination coordination, CoordinationCalls calls) {
        while (!suspects.isEmpty() && suspects.get(0).dueNs - nowNs <= 0) {
            Replica process = suspects.remove(0).process;
            if (isRegistered(process) && !isIn(leavingIncarnations, process)) {
                // The watch can lag for any time, so only a fresh read rules out a clean shutdown.
                calls.then(
                        coordination.get(MetadataKeys.brokerId(process.broker()), ReadMode.LINEARIZABLE),
                        entry -> entry.ifPresent(stored -> warnIfRunning(process, stored)),
                        failure -> LOG.debug("Cannot read the registration of {}", process, failure));
            }
        }
        batcher.tick(nowNs);
        if (offlineReasons != view.image().offlineReasons()) {
            offlineReasons = view.image().offlineReasons();
            isOfflineStale = isController;
        }
        if (!isOfflineStale) {
            offlineDueNs = nowNs + GRACE_NS;
        } else if (offlineDueNs - nowNs <= 0) {
            isOfflineStale = false;
            reportOffline();
            reportGrowing();
        }
    }

    private void warnIfRunning(Replica process, Entry stored) {
        KnownBroker known = view.broker(process.broker());
        if (known != null
                && known.version().equals(stored.version())
                && isRegistered(process)
                && !isIn(leavingIncarnations, process)) {
            LOG.warn(
                    "Broker {} is down or fenced: its port does not serve the registered incarnation; incarnation={},"
                            + " brokerId={}",
                    process.broker(),
                    process.incarnation(),
                    brokerId);
        }
    }

    void controllerChanged(boolean isElected) {
        isController = isElected;
        isOfflineStale = isElected;
        offline.clear();
        growing.clear();
    }

    /** Warns of each partition whose leader is gone and cannot be replaced, and again when its reason changes. */
    private void reportOffline() {
        offline.keySet().retainAll(view.partitions());
        for (StoredPartition partition : view.states()) {
            PartitionState state = partition.state();
            String reason = offlineReasons.get(partition.id());
            if (isRegistered(state.leader())) {
                if (offline.remove(partition.id()) != null) {
                    batcher.add(
                            Level.INFO,
                            "Restored a leader for",
                            view.nameOf(partition.id()),
                            "",
                            () -> "a replica was elected");
                }
            } else if (reason != null && !reason.equals(offline.put(partition.id(), reason))) {
                batcher.add(Level.WARN, "No leader for", view.nameOf(partition.id()), "", () -> reason);
            }
        }
    }

    /** Warns once per term of each partition of a user's topic that has yet to grow. */
    private void reportGrowing() {
        // No other broker can join a single one that has the store in its own process.
        if (brokers.size() <= 1 && isStoreLocal.getAsBoolean()) {
            return;
        }
        growing.retainAll(view.partitions());
        for (StoredPartition partition : view.states()) {
            int replicas = partition.state().assignment().size();
            TopicState topic =
                    Objects.requireNonNullElse(view.topic(partition.id().topicId()), partition.topic());
            if (!topic.lacksReplicas(partition.id().partition(), partition.state())) {
                if (growing.remove(partition.id()) && replicas >= GrowthScope.REPLICAS) {
                    batcher.add(
                            Level.INFO,
                            "Added the missing replicas of",
                            view.nameOf(partition.id()),
                            "",
                            () -> "replicas=" + replicas);
                }
            } else if (!topic.isInternal() && growing.add(partition.id())) {
                String reason = "replicas=" + replicas + ", wanted=" + GrowthScope.REPLICAS
                        + "; more are added as brokers join";
                batcher.add(Level.WARN, "Too few replicas for", view.nameOf(partition.id()), "", () -> reason);
            }
        }
    }

    private boolean isRegistered(Replica process) {
        BrokerRegistration broker = brokers.get(process.broker());
        return broker != null && broker.incarnation() == process.incarnation();
    }

    private static boolean isIn(Map<Integer, Long> incarnations, Replica process) {
        return incarnations.getOrDefault(process.broker(), -1L) == process.incarnation();
    }

    private static String ids(List<Replica> members) {
        return members.stream()
                .map(Replica::broker)
                .sorted()
                .map(String::valueOf)
                .collect(Collectors.joining(",", "[", "]"));
    }
}
