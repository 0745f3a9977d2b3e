package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import io.tidemark.wire.DrainAction;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * The controller's state machine for one term: elects partition leaders and handles admin requests.
 *
 * <p>Decisions depend only on the latest known partition state and the current brokers. Broker changes that arrive
 * while a write is in flight therefore result in a single new decision.
 *
 * <p>A broker failure costs one conditional write per partition that it led. The writes run concurrently, and a
 * conflict on one does not delay the others. A leader that is confirmed dead is replaced from the stored ISR without
 * waiting for its registration to expire. Failed followers are removed by their leaders. A live leader is replaced only
 * after a {@linkplain PlannedHandovers handover}.
 *
 * <p>Owned by the conductor agent; not thread-safe.
 *
 * <p>Source: KIP-500 (decide, then apply what was committed); KAFKA-5879 (decide on the state at processing time);
 * cases CP-01, CP-13, CP-14, CP-16.
 */
public final class ControllerCore {
    private final long controllerEpoch;
    private final ControllerDecisions out;
    private final TopicRequestHandler topics;
    private final Map<PartitionId, Slot> partitions = new HashMap<>();
    private final DeadProcesses dead = new DeadProcesses();
    private final DrainedBrokers drained = new DrainedBrokers();
    private final PartitionRequestHandler partitionRequests;
    private final GrowthTargets growthTargets;
    private final ReplicaGrowth growth;
    private final PreferredLeaderBalance balance;
    private final PlannedHandovers handovers;
    private final UncleanElections unclean;
    private Map<Integer, BrokerRegistration> brokers = Map.of();
    private boolean resigned;

    public ControllerCore(
            long controllerEpoch,
            ControllerSettings settings,
            RandomGenerator random,
            ControllerDecisions out,
            boolean isDeletionAllowed) {
        this.controllerEpoch = controllerEpoch;
        this.out = out;
        this.balance = new PreferredLeaderBalance(settings);
        this.unclean = new UncleanElections(settings.electionWaitNs());
        this.topics = new TopicRequestHandler(controllerEpoch, random, out, isDeletionAllowed, this::partition);
        this.growthTargets = new GrowthTargets(out);
        this.growth = new ReplicaGrowth(topics, drained, growthTargets);
        this.partitionRequests = new PartitionRequestHandler(out, growth);
        this.handovers = new PlannedHandovers(out, partitionRequests);
    }

    /** Publishes and evaluates every partition. The image must have been read after the election was won. */
    public void start(ClusterImage image) {
        brokers = image.brokers();
        topics.onBrokers(brokers);
        image.topics().forEach(topics::known);
        image.forEachPartition((id, state) -> partitions.put(id, new Slot(id, state)));
        topics.updateGroupsReplication();
        for (Slot slot : partitions.values()) {
            out.publish(slot.id, slot.known.state(), slot.known.version());
            decide(slot);
        }
    }

    /** Replaces the set of registered brokers and elects leaders where needed. */
    public void onBrokers(Map<Integer, BrokerRegistration> registered) {
        if (resigned || brokers.equals(registered)) {
            return;
        }
        brokers = new TreeMap<>(registered);
        topics.onBrokers(brokers);
        partitions.values().forEach(this::decide);
    }

    /** Records that the witnesses, this controller among them, independently found a registered process dead. */
    public void onProcessDead(Replica process, Collection<Replica> witnesses) {
        if (!resigned && dead.add(process, witnesses)) {
            partitions.values().forEach(this::decide);
        }
    }

    /** Replaces the processes that are suspected (R13a), and those to which this controller cannot connect. */
    public void onUnresponsive(Set<Replica> suspected, Set<Replica> unreachable) {
        balance.exclude(suspected, unreachable);
        if (!resigned && dead.replaceSuspected(suspected)) {
            partitions.values().forEach(this::decide);
        }
    }

    /** Handles a state from a watch, or from the read that follows a conflict or an unknown outcome. */
    public void onPartitionState(PartitionId id, PartitionState state, StateVersion version) {
        if (resigned || topics.isDeleted(id.topicId())) {
            return;
        }
        Slot slot = updateState(id, state, version);
        // A write in doubt may still apply. If the version is unchanged, the next write has the same condition, so at
        // most one of the two succeeds.
        if (slot.phase == Phase.STALE || slot.phase == Phase.IN_DOUBT) {
            slot.phase = Phase.SETTLED;
        }
        decide(slot);
    }

    public void onWriteCommitted(PartitionId id, PartitionState state, StateVersion version) {
        if (resigned || topics.isDeleted(id.topicId())) {
            return;
        }
        Slot slot = updateState(id, state, version);
        slot.phase = Phase.SETTLED;
        partitionRequests.stored(id, controllerEpoch, state);
        decide(slot);
    }

    /** Suspends writes to the partition until the caller supplies its current state to {@link #onPartitionState}. */
    public void onWriteConflict(PartitionId id) {
        awaitState(id, Phase.STALE);
    }

    /** Handles a write with an unknown outcome. The caller must read the state and call {@link #onPartitionState}. */
    public void onWriteUnknown(PartitionId id) {
        awaitState(id, Phase.IN_DOUBT);
    }

    /** Validates a request and either starts it or rejects it. The id must be unique among requests in flight. */
    public void admin(long requestId, ControllerRequest request) {
        if (resigned) {
            return;
        }
        Optional<String> rejection = GroupsTopicPolicy.rejection(request, topics)
                .or(() -> drained.rejection(request, topics, brokers))
                .or(() -> topics.memoryRejection(request, brokers))
                .or(() -> topics.diskRejection(request, brokers));
        if (rejection.isPresent()) {
            out.reply(requestId, new AdminResult.Rejected(rejection.get()));
        } else if (request instanceof CreateGroupsTopic create) {
            topics.createGroupsTopic(requestId, create, drained.without(dead.without(brokers)));
        } else if (request instanceof CreateTopic create) {
            topics.create(requestId, create, drained.without(dead.without(brokers)));
        } else if (request instanceof AddPartitions add) {
            topics.addPartitions(requestId, add, drained.without(dead.without(brokers)));
        } else if (request instanceof DeleteTopic delete) {
            topics.delete(requestId, delete);
        } else if (request instanceof AlterTopic alter) {
            topics.alter(requestId, alter);
        } else if (request instanceof PartitionChanges changes) {
            for (PartitionId id : partitionRequests.open(requestId, changes, topics)) {
                Slot slot = partitions.get(id);
                if (slot == null) {
                    partitionRequests.forget(id);
                } else {
                    decide(slot);
                }
            }
        } else {
            String reason = "the controller cannot execute this request: request=" + request + "; report this as a bug";
            out.reply(requestId, new AdminResult.Rejected(reason));
        }
    }

    /** Records a broker's stored {@linkplain DrainedBrokers mark}. */
    public void onDrain(int broker, long mark) {
        if (drained.set(broker, mark)) {
            partitions.values().forEach(this::decide);
        }
    }

    public AdminResult drains() {
        return drained.list(brokers);
    }

    /** Returns why a step of a drain must not be stored, given the broker's stored mark. */
    public Optional<AdminResult> drainRejection(DrainBroker request, boolean hasEverRegistered, long mark) {
        int broker = request.broker();
        long replicas = partitions.values().stream()
                .filter(slot -> slot.known.state().isReplica(broker))
                .count();
        if (!hasEverRegistered && replicas == 0 && mark == DrainedBrokers.NONE) {
            return Optional.of(new AdminResult.Rejected(
                    "unknown broker: broker=" + broker + ", liveBrokers=" + brokers.keySet() + "; check its id"));
        }
        if (request.action() != DrainAction.RETIRE) {
            return Optional.empty();
        }
        if (mark == DrainedBrokers.NONE) {
            return Optional.of(new AdminResult.Rejected("the drain was cancelled: broker=" + broker));
        }
        if (replicas > 0) {
            return Optional.of(new AdminResult.Rejected("the broker still has replicas: broker=" + broker
                    + ", replicas=" + replicas + "; repeat the drain as a user who may describe every topic"));
        }
        // A change that was decided before the drain began may still give it a replica.
        boolean isInDoubt = topics.isPlacingOn(broker)
                || partitions.values().stream()
                        .anyMatch(slot -> slot.phase != Phase.SETTLED || partitionRequests.hasPendingChange(slot.id));
        return isInDoubt
                ? Optional.of(new AdminResult.Busy("partitions are being changed: broker=" + broker + "; try again"))
                : Optional.empty();
    }

    /** Sets the replication throttle, under which a copy may pause for longer. */
    public void onThrottle(long bytesPerSecond) {
        growthTargets.onThrottle(bytesPerSecond);
    }

    /** Runs timed work and returns the number of decisions made. */
    public int tick(long nowNs) {
        if (resigned) {
            return 0;
        }
        topics.updateGroupsReplication().ifPresent(this::decideAllOf);
        if (growthTargets.tick(nowNs)) {
            partitions.values().forEach(this::decide);
        }
        return decideEach(unclean.isEmpty() ? List.of() : unclean.due(nowNs))
                + decideEach(growth.tick(nowNs))
                + balance(nowNs)
                + decideEach(handovers.due(nowNs));
    }

    /** Returns whether {@link #tick} should be called every few milliseconds. */
    public boolean isBusy() {
        return handovers.isBusy();
    }

    /** Completes {@link ControllerDecisions#askSuccessors}. */
    public void onSuccessors(PartitionId id, Successors successors) {
        if (!resigned && handovers.onSuccessors(id, successors)) {
            decideIfKnown(id);
        }
    }

    private int decideEach(List<PartitionId> due) {
        due.forEach(this::decideIfKnown);
        return due.size();
    }

    private void decideIfKnown(PartitionId id) {
        Slot slot = partitions.get(id);
        if (slot != null) {
            decide(slot);
        }
    }

    /** Records a replica's log end. Ignored unless it is being added, or an unclean election is being considered. */
    public void onLogEnd(PartitionId id, Replica replica, LogEnd end) {
        growthTargets.onLogEnd(id, replica, end.offset());
        UncleanElections.Wait wait = unclean.find(id);
        Slot slot = partitions.get(id);
        if (!resigned && wait != null && slot != null) {
            // The key includes the incarnation, so a report does not count for a later process of the broker.
            wait.ends().put(replica, end);
            decide(slot);
        }
    }

    private int balance(long nowNs) {
        if (!balance.isDue(nowNs)) {
            return 0;
        }
        Map<PartitionId, PartitionState> states = new LinkedHashMap<>();
        partitions.forEach((id, slot) -> {
            // Partitions with a write in flight wait for the next check.
            if (slot.phase == Phase.SETTLED) {
                states.put(id, slot.known.state());
            }
        });
        Map<PartitionId, PartitionState> moves = balance.plan(states, dead.without(brokers));
        moves.keySet().forEach(id -> {
            Slot slot = partitions.get(id);
            if (slot != null) {
                handovers.balance(id, slot.known.state());
                decide(slot);
            }
        });
        return moves.size();
    }

    /** Completes a topic change. {@code stored} has one state per new partition, in order. */
    public void onTopicStored(long requestId, List<VersionedState> stored) {
        TopicChange change = resigned ? null : topics.stored(requestId, stored.size());
        if (change == null) {
            return;
        }
        for (int i = 0; i < stored.size(); i++) {
            VersionedState found = stored.get(i);
            PartitionId id = new PartitionId(change.topic().topicId(), change.firstPartition() + i);
            decide(updateState(id, found.state(), found.version()));
        }
        if (stored.isEmpty()) {
            out.publishTopic(change.topic());
            decideAllOf(change.topic());
        }
    }

    /** Copies topic settings into the partition states. A later controller finishes any that remain. */
    private void decideAllOf(TopicState topic) {
        for (int i = 0; i < topic.partitions(); i++) {
            decideIfKnown(new PartitionId(topic.topicId(), i));
        }
    }

    /** Fails a topic change. The reason is empty if the name is taken or the topic changed concurrently. */
    public void onTopicNotStored(long requestId, Optional<String> reason) {
        if (!resigned) {
            topics.notStored(requestId, reason);
        }
    }

    public void onTopicDeleted(long requestId) {
        TopicState topic = resigned ? null : topics.deleted(requestId);
        if (topic != null) {
            for (int i = 0; i < topic.partitions(); i++) {
                PartitionId id = new PartitionId(topic.topicId(), i);
                partitions.remove(id);
                partitionRequests.forget(id);
                growth.forget(id);
                unclean.remove(id);
                handovers.forget(id);
            }
        }
    }

    public void onTopicNotDeleted(long requestId, String reason) {
        if (!resigned) {
            topics.notDeleted(requestId, reason);
        }
    }

    /** Adds a topic that another controller stored. Its partitions arrive through {@link #onPartitionState}. */
    public void onTopic(TopicState topic) {
        topics.known(topic);
    }

    /** Ends the term. Nothing is emitted afterwards, not even replies to requests in flight. */
    public void resign() {
        resigned = true;
        partitions.clear();
    }

    public Optional<VersionedState> partition(PartitionId id) {
        Slot slot = partitions.get(id);
        return slot == null ? Optional.empty() : Optional.of(slot.known);
    }

    private void awaitState(PartitionId id, Phase phase) {
        Slot slot = partitions.get(id);
        if (!resigned && slot != null && slot.phase == Phase.WRITING) {
            slot.phase = phase;
        }
    }

    private Slot updateState(PartitionId id, PartitionState state, StateVersion version) {
        VersionedState received = new VersionedState(state, version);
        Slot slot = partitions.get(id);
        if (slot == null
                || slot.known.state().assignment().size() != state.assignment().size()) {
            topics.onReplicasChanged();
        }
        if (slot == null) {
            slot = new Slot(id, received);
            partitions.put(id, slot);
        } else if (state.isNewerThan(slot.known.state())) {
            dead.onStateChanged(slot.known.state(), state);
            slot.known = received;
        } else if (!slot.known.state().isNewerThan(state)
                && version.modRevision() > slot.known.version().modRevision()) {
            // The same state was written again, so a write with the old version would always conflict.
            slot.known = received;
        } else {
            return slot;
        }
        out.publish(id, state, version);
        return slot;
    }

    private void decide(Slot slot) {
        if (slot.phase != Phase.SETTLED) {
            return;
        }
        PartitionState known = slot.known.state();
        // Only the first change that applies is written, and its result calls this method again. The replacement of a
        // failed leader comes first, because the partition is unavailable until then.
        PartitionState next = LeaderSelector.afterBrokerChange(known, brokers)
                .or(() -> LeaderSelector.afterProcessDeath(known, brokers, dead))
                .or(() -> afterAlteration(slot.id, known))
                .or(() -> LeaderSelector.afterLeaderLeaves(known, brokers, dead))
                .or(() -> withoutCleanCandidate(slot.id, known))
                .or(() -> afterRequest(slot.id, known))
                .or(() -> growth.next(slot.id, known, () -> dead.without(brokers)))
                .or(() -> handovers.preferred(slot.id, known, () -> dead.without(brokers)))
                .orElse(null);
        PartitionState admitted = handovers.admit(slot.id, known, next, () -> dead.without(brokers));
        if (admitted != null) {
            write(slot, admitted);
        }
    }

    /**
     * Handles a partition with no replica that is known to hold all committed records. If all ISR and ELR members are
     * back and can have lost only their latest writes, to a power failure or a restore, the most complete log wins. An
     * FSYNCED topic can settle for a majority, once the others have had time to return. Any other case needs
     * a topic that allows unclean election, or an operator.
     */
    private Optional<PartitionState> withoutCleanCandidate(PartitionId id, PartitionState known) {
        boolean needsUncleanElection = LeaderSelector.needsUncleanElection(known, brokers);
        if (!needsUncleanElection && !partitionRequests.isUncleanElectionRequested(id)) {
            unclean.remove(id);
            return Optional.empty();
        }
        Map<Integer, BrokerRegistration> liveBrokers = dead.without(brokers);
        UncleanElections.Wait wait = askLogEnds(id, known, liveBrokers);
        if (!needsUncleanElection) {
            return Optional.empty();
        }
        TopicState topic = topics.find(id.topicId());
        TopicConfig config = topic == null ? TopicConfig.DEFAULT : topic.config();
        // A repair that lacks replicas may also lack the change that turned the setting off.
        boolean mayLose = config.isUncleanElectionAllowed() && !known.repair().isHeld();
        LogComparison logs = new LogComparison(known, brokers, wait.ends());
        Optional<PartitionState> byMajority = config.recoversWithMajority() ? logs.byMajority() : Optional.empty();
        wait.hasMajority(byMajority.isPresent());
        boolean isDecided = logs.isComplete() ? mayLose || logs.areOnlyTailsLost() : mayLose && wait.isExpired();
        Optional<PartitionState> next = logs.withoutLoss()
                .or(() -> isDecided || wait.isMajorityExpired() ? byMajority : Optional.empty())
                .or(() -> isDecided ? LeaderSelector.unclean(known, liveBrokers, wait.ends()) : Optional.empty());
        if (next.isEmpty() && topic != null) {
            explain(id, known, topic, wait);
        }
        return next;
    }

    /** Publishes why the partition is offline, unless every broker can derive the same reason from the metadata. */
    private void explain(PartitionId id, PartitionState state, TopicState inEffect, UncleanElections.Wait wait) {
        String finding = "";
        if (wait.isReplied() || wait.isExpired()) {
            TopicState stored = Objects.requireNonNullElse(topics.find(inEffect.name()), inEffect);
            String reason = new OfflineReason(state, inEffect.config(), brokers, wait.ends()).text();
            finding = reason.equals(OfflineReason.of(state, stored.config(), brokers)) ? "" : reason;
        }
        if (wait.replaceFinding(finding)) {
            out.publishOfflineReason(id, finding);
        }
    }

    /** Requests the log ends that are still unknown. If the leader is usable, only its log end matters. */
    private UncleanElections.Wait askLogEnds(
            PartitionId id, PartitionState known, Map<Integer, BrokerRegistration> liveBrokers) {
        UncleanElections.Wait wait = unclean.track(id);
        boolean isLed = LeaderSelector.isAlive(known.leader(), liveBrokers)
                && !LogEnd.CORRUPT.equals(wait.ends().get(known.leader()));
        List<Replica> all = isLed ? List.of(known.leader()) : LeaderSelector.running(known, liveBrokers);
        List<Replica> unreported = all.stream()
                .filter(replica -> !wait.ends().containsKey(replica))
                .toList();
        wait.replied(unreported.isEmpty());
        unreported.forEach(replica -> out.askLogEnd(id, replica));
        return wait;
    }

    /** Durability changes only under a live leader, because it determines which replicas can replace a failed one. */
    private Optional<PartitionState> afterAlteration(PartitionId id, PartitionState known) {
        TopicState topic = topics.find(id.topicId());
        if (topic == null) {
            return Optional.empty();
        }
        int minIsr = topic.minIsrOf(known.assignment().size());
        if (minIsr != known.minIsr()) {
            return Optional.of(known.withMinIsr(minIsr));
        }
        boolean durabilityChanged =
                topic.durability().requiresFsync() != known.durability().requiresFsync();
        return durabilityChanged && LeaderSelector.isAlive(known.leader(), brokers)
                ? Optional.of(known.withDurability(topic.durability()))
                : Optional.empty();
    }

    /** Applies a pending admin request, or completes a reassignment whose targets are in sync. */
    private Optional<PartitionState> afterRequest(PartitionId id, PartitionState known) {
        if (!partitionRequests.hasPendingChange(id) && !known.isReassigning()) {
            return Optional.empty();
        }
        Map<Integer, BrokerRegistration> liveBrokers = dead.without(brokers);
        return Optional.ofNullable(partitionRequests.decide(id, known, liveBrokers, unclean.find(id)))
                .or(() -> PartitionReassignment.completed(known, liveBrokers));
    }

    private void write(Slot slot, PartitionState next) {
        slot.phase = Phase.WRITING;
        out.writePartition(slot.id, slot.known.version(), next.withControllerEpoch(controllerEpoch));
    }

    private enum Phase {
        /** No write is in flight. */
        SETTLED,
        /** One conditional write is in flight. */
        WRITING,
        /** The write conflicted, and the current state is being read. */
        STALE,
        /** The write may still apply, and the state is being read. A retry uses the same condition. */
        IN_DOUBT
    }

    private static final class Slot {
        private final PartitionId id;
        private VersionedState known;
        private Phase phase = Phase.SETTLED;

        private Slot(PartitionId id, VersionedState known) {
            this.id = id;
            this.known = known;
        }
    }
}
