package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles requests to create, expand, alter and delete topics. Each topic has at most one change in flight, so that no
 * change is based on a value that is about to be replaced.
 */
final class TopicRequestHandler {
    private final long controllerEpoch;
    private final RandomGenerator random;
    private final ControllerDecisions out;
    private final boolean isDeletionAllowed;
    private final Function<PartitionId, Optional<VersionedState>> states;
    private final Map<String, TopicState> topics = new TreeMap<>();
    private final Map<Long, TopicChange> inFlight = new HashMap<>();
    private final Set<String> changing = new HashSet<>();
    private final Map<UUID, TopicState> topicsById = new HashMap<>();
    private final Map<Long, TopicState> deletions = new HashMap<>();
    /** Topics deleted in this term. Late updates for them are ignored. */
    private final DeletedTopics deleted = new DeletedTopics();

    private final DiskNames disks = new DiskNames();
    private Set<Integer> registeredIds = Set.of();
    /** Changes that no client asked for have negative ids. */
    private long lastOwnRequestId;

    private GroupsReplication groups = GroupsReplication.NONE;
    private boolean isGroupsOutdated;

    TopicRequestHandler(
            long controllerEpoch,
            RandomGenerator random,
            ControllerDecisions out,
            boolean isDeletionAllowed,
            Function<PartitionId, Optional<VersionedState>> states) {
        this.states = states;
        this.controllerEpoch = controllerEpoch;
        this.random = random;
        this.out = out;
        this.isDeletionAllowed = isDeletionAllowed;
    }

    /** Records a stored topic, unless it was deleted or a newer revision is known. */
    void known(TopicState topic) {
        if (deleted.contains(topic.topicId())) {
            return;
        }
        TopicState before = topics.get(topic.name());
        if (before == null || !before.topicId().equals(topic.topicId()) || topic.isNewerThan(before)) {
            topics.put(topic.name(), topic);
            topicsById.put(topic.topicId(), topic);
            isGroupsOutdated = true;
        }
    }

    void onReplicasChanged() {
        isGroupsOutdated = true;
    }

    GroupsReplication groupsReplication() {
        return groups;
    }

    /**
     * Recomputes what fsynced topics require of the groups topic, and returns that topic if this has changed. Topics
     * that are being stored count too, so that the groups topic changes before a client can see them.
     */
    Optional<TopicState> updateGroupsReplication() {
        if (!isGroupsOutdated) {
            return Optional.empty();
        }
        isGroupsOutdated = false;
        GroupsReplication before = groups;
        groups = Stream.concat(
                        topics.values().stream(), inFlight.values().stream().map(TopicChange::topic))
                .filter(TopicState::raisesGroupsTopic)
                .map(topic -> GroupsReplication.of(
                        topic,
                        statesOf(
                                new PartitionChanges.Target(topic.name(), PartitionChanges.ALL_PARTITIONS, List.of()))))
                .reduce(GroupsReplication.NONE, GroupsReplication::and);
        return groups.equals(before)
                ? Optional.empty()
                : topics.values().stream().filter(TopicState::isInternal).findFirst();
    }

    void onBrokers(Map<Integer, BrokerRegistration> registered) {
        disks.update(registered.values());
        registeredIds = Set.copyOf(registered.keySet());
    }

    /** Returns why a repair does not let the topic change; see {@link WaitingTopic}. */
    Optional<String> repairRejection(TopicState topic) {
        return WaitingTopic.rejection(topic, allStates(topic), registeredIds);
    }

    private List<PartitionState> allStates(TopicState topic) {
        return statesOf(new PartitionChanges.Target(topic.name(), PartitionChanges.ALL_PARTITIONS, List.of()));
    }

    @Nullable
    TopicState find(String name) {
        return topics.get(name);
    }

    List<PartitionChanges.Target> allPartitions() {
        return topics.keySet().stream()
                .map(name -> new PartitionChanges.Target(name, PartitionChanges.ALL_PARTITIONS, List.of()))
                .toList();
    }

    void create(long requestId, CreateTopic request, Map<Integer, BrokerRegistration> brokers) {
        if (topics.containsKey(request.name())) {
            out.reply(requestId, new AdminResult.Exists(TopicCreation.existsMessage(request.name())));
            return;
        }
        if (changing.contains(request.name())) {
            out.reply(requestId, new AdminResult.Busy(TopicCreation.busyMessage(request.name())));
            return;
        }
        if (disks.collision(request.name(), deletions.values().stream().map(TopicState::name))
                .isPresent()) {
            // The name is free once that deletion is done.
            out.reply(requestId, new AdminResult.Busy(TopicCreation.busyMessage(request.name())));
            return;
        }
        List<BrokerRegistration> running = running(brokers);
        Optional<AdminResult> rejection = TopicCreation.mistake(request)
                .or(() -> nameRejection(request.name()))
                .<AdminResult>map(AdminResult.Rejected::new)
                .or(() -> TopicCreation.missingBrokers(request, running).map(TopicRequestHandler::lacksBrokers));
        if (rejection.isPresent()) {
            out.reply(requestId, rejection.get());
            return;
        }
        TopicState topic = TopicCreation.topic(request, newTopicId(), running.size())
                .scoped(TopicCreation.grows(request) ? GrowthScope.ALL : GrowthScope.NONE);
        List<List<Integer>> assignment = request.assignment().isEmpty()
                ? place(request.placement(), 0, topic.partitions(), topic.replicationFactor(), running)
                : request.assignment();
        beginIfItFits(requestId, topic, 0, assignment, brokers);
    }

    /** Also counts the topics that are being stored. */
    private Optional<String> nameRejection(String name) {
        return disks.rejection(
                name, Stream.concat(topics.keySet().stream(), changing.stream().sorted()));
    }

    private static AdminResult lacksBrokers(String message) {
        return new AdminResult.Rejected(message, true);
    }

    void createGroupsTopic(long requestId, CreateGroupsTopic request, Map<Integer, BrokerRegistration> brokers) {
        List<BrokerRegistration> running = running(brokers);
        if (topics.values().stream().anyMatch(TopicState::isInternal)
                || inFlight.values().stream().anyMatch(change -> change.topic().isInternal())) {
            out.reply(requestId, new AdminResult.Exists("the groups topic exists or is being created"));
        } else if (running.isEmpty()) {
            out.reply(requestId, new AdminResult.Busy("no broker is running"));
        } else {
            TopicState topic = GroupsTopicPolicy.topic(
                    name -> topics.containsKey(name)
                            || changing.contains(name)
                            || nameRejection(name).isPresent(),
                    random.nextLong(),
                    request.minIsr());
            int replicas = TopicCreation.initialReplicas(running.size());
            begin(requestId, topic, 0, ReplicaPlacement.spread(running, topic.partitions(), replicas, random), brokers);
        }
    }

    void addPartitions(long requestId, AddPartitions request, Map<Integer, BrokerRegistration> brokers) {
        TopicState before = topics.get(request.topic());
        if (changing.contains(request.topic())) {
            out.reply(requestId, new AdminResult.Busy(TopicCreation.busyMessage(request.topic())));
            return;
        }
        if (before == null) {
            out.reply(requestId, new AdminResult.Unknown(TopicCreation.unknownMessage(request.topic())));
            return;
        }
        if (request.partitions() == before.partitions()) {
            out.reply(requestId, new AdminResult.NoChange(TopicCreation.enoughMessage(before)));
            return;
        }
        List<BrokerRegistration> running = running(brokers);
        TopicState current = before.withCurrentFactor(states);
        Optional<AdminResult> rejection = TopicCreation.mistake(request, current, running.size())
                .or(() -> repairRejection(before))
                .<AdminResult>map(AdminResult.Rejected::new)
                .or(() ->
                        TopicCreation.missingBrokers(request, current, running).map(TopicRequestHandler::lacksBrokers));
        if (rejection.isPresent()) {
            out.reply(requestId, rejection.get());
            return;
        }
        int first = before.partitions();
        TopicState topic = before.withPartitions(request.partitions());
        if (before.growth().isEnabled()
                && !(before.grows() && request.assignment().isEmpty())) {
            topic = topic.scoped(topic.growth().without(GrowthScope.range(first, topic.partitions())));
        }
        int replicas = TopicCreation.replicasOfAdded(current, running.size());
        List<List<Integer>> assignment = request.assignment().isEmpty()
                ? place(request.placement(), first, topic.partitions() - first, replicas, running)
                : request.assignment();
        beginIfItFits(requestId, topic, first, assignment, brokers);
    }

    private void beginIfItFits(
            long requestId,
            TopicState topic,
            int firstPartition,
            List<List<Integer>> assignment,
            Map<Integer, BrokerRegistration> brokers) {
        PartitionMemory memory = memoryInUse();
        memory.add(firstPartition == 0, assignment.size());
        assignment.forEach(replicas -> replicas.forEach(memory::addReplica));
        Optional<String> rejection = memory.rejection(brokers.values());
        if (rejection.isPresent()) {
            out.reply(requestId, new AdminResult.Rejected(rejection.get()));
        } else {
            begin(requestId, topic, firstPartition, assignment, brokers);
        }
    }

    /** Rejects a reassignment whose new replicas do not fit. Moving replicas off a full broker is always allowed. */
    Optional<String> memoryRejection(ControllerRequest request, Map<Integer, BrokerRegistration> brokers) {
        if (!(request instanceof PartitionChanges changes) || changes.kind() != PartitionChanges.Kind.REASSIGN) {
            return Optional.empty();
        }
        PartitionMemory memory = memoryInUse();
        Map<Integer, BrokerRegistration> receivers = new TreeMap<>();
        for (PartitionChanges.Target target : changes.targets()) {
            for (PartitionState state : statesOf(target)) {
                for (int broker : target.brokers()) {
                    BrokerRegistration receiver = brokers.get(broker);
                    if (receiver != null && !state.isReplica(broker)) {
                        memory.addReplica(broker);
                        receivers.put(broker, receiver);
                    }
                }
            }
        }
        return memory.rejection(receivers.values());
    }

    /** Rejects a reassignment to a disk that cannot store the name, which was accepted before that broker joined. */
    Optional<String> diskRejection(ControllerRequest request, Map<Integer, BrokerRegistration> brokers) {
        if (!(request instanceof PartitionChanges changes) || changes.kind() != PartitionChanges.Kind.REASSIGN) {
            return Optional.empty();
        }
        return changes.targets().stream()
                .flatMap(target -> target.brokers().stream()
                        .map(brokers::get)
                        .filter(broker -> broker != null && broker.fileNames().ignoresCase())
                        .filter(broker ->
                                !statesOf(target).stream().allMatch(state -> state.isReplica(broker.broker())))
                        .flatMap(broker ->
                                DiskNames.rejection(target.topic(), broker, namesOn(broker.broker(), target, changes))
                                        .stream()))
                .findFirst();
    }

    /** Returns the topics named like the target, ignoring case, that have or get that partition on the broker. */
    private Stream<String> namesOn(int broker, PartitionChanges.Target target, PartitionChanges changes) {
        Stream<String> present = topics.keySet().stream()
                .filter(target.topic()::equalsIgnoreCase)
                .filter(name -> statesOf(new PartitionChanges.Target(name, target.partition(), List.of())).stream()
                        .anyMatch(state -> state.isReplica(broker)));
        Stream<String> requested = changes.targets().stream()
                .filter(other -> other.brokers().contains(broker)
                        && (other.partition() == target.partition()
                                || Math.min(other.partition(), target.partition()) == PartitionChanges.ALL_PARTITIONS))
                .map(PartitionChanges.Target::topic);
        return Stream.concat(present, requested);
    }

    List<PartitionState> statesOf(PartitionChanges.Target target) {
        TopicState topic = topics.get(target.topic());
        if (topic == null || target.partition() < PartitionChanges.ALL_PARTITIONS) {
            return List.of();
        }
        IntStream numbers = target.partition() == PartitionChanges.ALL_PARTITIONS
                ? IntStream.range(0, topic.partitions())
                : IntStream.of(target.partition());
        return numbers.mapToObj(number -> states.apply(new PartitionId(topic.topicId(), number)))
                .flatMap(Optional::stream)
                .map(VersionedState::state)
                .toList();
    }

    /** Whether partitions that are being stored have a replica on the broker. */
    boolean isPlacingOn(int broker) {
        return inFlight.values().stream()
                .flatMap(change -> change.partitions().stream())
                .anyMatch(state -> state.isReplica(broker));
    }

    /** Counts the stored topics and those being stored. */
    private PartitionMemory memoryInUse() {
        PartitionMemory memory = new PartitionMemory();
        for (TopicState topic : topics.values()) {
            memory.add(true, topic.partitions());
            for (int i = 0; i < topic.partitions(); i++) {
                states.apply(new PartitionId(topic.topicId(), i)).ifPresent(known -> memory.addReplicas(known.state()));
            }
        }
        for (TopicChange change : inFlight.values()) {
            memory.add(change.isNew(), change.partitions().size());
            change.partitions().forEach(memory::addReplicas);
        }
        return memory;
    }

    /** Starts removing partitions from the growth scope, unless the topic is busy. Returns true once they are out. */
    boolean fixReplicas(UUID topicId, BigInteger partitions) {
        TopicState before = topicsById.get(topicId);
        if (before == null || before.growth().without(partitions).equals(before.growth())) {
            return true;
        }
        if (!changing.contains(before.name())) {
            TopicState topic = before.withPartitions(before.partitions())
                    .scoped(before.growth().without(partitions));
            begin(--lastOwnRequestId, topic, topic.partitions(), List.of(), Map.of());
        }
        return false;
    }

    /** Replies to a request whose change was stored. Returns the change, or null if the request is unknown. */
    @Nullable
    TopicChange stored(long requestId, int partitions) {
        TopicChange change = end(requestId);
        if (change == null) {
            return null;
        }
        TopicState topic = change.topic();
        if (partitions != change.partitions().size()) {
            throw new IllegalArgumentException("each new partition needs a partition state: topic=" + topic.name()
                    + ", partitions=" + change.partitions().size() + ", states=" + partitions);
        }
        known(topic);
        out.reply(requestId, new AdminResult.Done(topic));
        return change;
    }

    /** Fails a request. The reason is empty if the name is taken or the topic changed concurrently. */
    void notStored(long requestId, Optional<String> reason) {
        TopicChange change = end(requestId);
        if (change == null) {
            return;
        }
        String name = change.topic().name();
        if (reason.isPresent()) {
            out.reply(requestId, new AdminResult.Rejected(reason.get()));
        } else if (change.isNew()) {
            out.reply(requestId, new AdminResult.Exists(TopicCreation.existsMessage(name)));
        } else {
            out.reply(requestId, new AdminResult.Busy(TopicCreation.busyMessage(name)));
        }
    }

    void alter(long requestId, AlterTopic request) {
        TopicState before = topics.get(request.topic());
        if (changing.contains(request.topic())) {
            out.reply(requestId, new AdminResult.Busy(TopicCreation.busyMessage(request.topic())));
            return;
        }
        if (before == null) {
            out.reply(requestId, new AdminResult.Unknown(TopicCreation.unknownMessage(request.topic())));
            return;
        }
        TopicState basis =
                request.changes().containsKey(AlterTopic.MIN_ISR) ? before.withCurrentFactor(states) : before;
        TopicState topic;
        try {
            topic = TopicAlteration.altered(basis, request);
        } catch (IllegalArgumentException rejected) {
            out.reply(requestId, new AdminResult.Rejected(String.valueOf(rejected.getMessage())));
            return;
        }
        Optional<String> rejection = topic.equals(before) ? Optional.empty() : repairRejection(before);
        if (rejection.isPresent()) {
            out.reply(requestId, new AdminResult.Rejected(rejection.get()));
        } else if (topic.equals(before)) {
            out.reply(requestId, new AdminResult.NoChange(TopicAlteration.sameMessage(before)));
        } else {
            // The same min ISR is a change too if it applies to another replication factor.
            TopicState next = topic.equals(basis) ? basis.withPartitions(basis.partitions()) : topic;
            begin(requestId, next, before.partitions(), List.of(), Map.of());
        }
    }

    /** Returns the topic with the settings in effect; see {@link GroupsReplication}. */
    @Nullable
    TopicState find(UUID topicId) {
        TopicState topic = topicsById.get(topicId);
        return topic == null ? null : inEffect(topic);
    }

    private TopicState inEffect(TopicState stored) {
        TopicState topic = stored.durability() == stored.durabilityInEffect()
                ? stored
                : stored.with(stored.minIsr(), stored.durabilityInEffect(), stored.config());
        return topic.isInternal() ? groups.applyTo(topic) : topic;
    }

    void delete(long requestId, DeleteTopic request) {
        String name = request.topic();
        TopicState topic = topics.get(name);
        if (!isDeletionAllowed) {
            out.reply(
                    requestId,
                    new AdminResult.Rejected("topic deletion is disabled: topic=" + name
                            + ", delete.topic.enable=false; set delete.topic.enable=true on the brokers to allow it"));
        } else if (changing.contains(name)) {
            out.reply(requestId, new AdminResult.Busy(TopicCreation.busyMessage(name)));
        } else if (topic == null) {
            out.reply(requestId, new AdminResult.Unknown(TopicCreation.unknownMessage(name)));
        } else if (request.topicId().isPresent() && !request.topicId().get().equals(topic.topicId())) {
            out.reply(
                    requestId,
                    new AdminResult.Unknown("no such topic: topic=" + name + ", topicId="
                            + request.topicId().get() + "; the topic of this name has topicId=" + topic.topicId()
                            + " and was created later"));
        } else {
            deletions.put(requestId, topic);
            changing.add(name);
            out.deleteTopic(requestId, topic);
        }
    }

    /** Replies to a completed deletion and frees the name. Returns the topic, or null if the request is unknown. */
    @Nullable
    TopicState deleted(long requestId) {
        TopicState topic = deletions.remove(requestId);
        if (topic == null) {
            return null;
        }
        deleted.add(topic.topicId());
        changing.remove(topic.name());
        topics.remove(topic.name());
        topicsById.remove(topic.topicId());
        isGroupsOutdated = true;
        out.publishDeletion(topic);
        out.reply(requestId, new AdminResult.Done(topic));
        return topic;
    }

    void notDeleted(long requestId, String reason) {
        TopicState topic = deletions.remove(requestId);
        if (topic != null) {
            changing.remove(topic.name());
            out.reply(requestId, new AdminResult.Rejected(reason));
        }
    }

    boolean isDeleted(UUID topicId) {
        return deleted.contains(topicId);
    }

    private @Nullable TopicChange end(long requestId) {
        TopicChange change = inFlight.remove(requestId);
        if (change != null) {
            changing.remove(change.topic().name());
            isGroupsOutdated = true;
        }
        return change;
    }

    private void begin(
            long requestId,
            TopicState topic,
            int firstPartition,
            List<List<Integer>> assignment,
            Map<Integer, BrokerRegistration> brokers) {
        TopicState inEffect = inEffect(topic);
        List<PartitionState> initial = new ArrayList<>(assignment.size());
        for (List<Integer> replicas : assignment) {
            List<Replica> isr = new ArrayList<>(replicas.size());
            for (int broker : replicas) {
                BrokerRegistration registration = brokers.get(broker);
                if (registration != null && registration.isRunning()) {
                    isr.add(new Replica(broker, registration.incarnation()));
                }
            }
            initial.add(PartitionState.initial(
                    replicas, isr, inEffect.minIsrOf(replicas.size()), inEffect.durability(), controllerEpoch));
        }
        TopicChange change = new TopicChange(ordered(topic), topic.revision() - 1, firstPartition, initial);
        inFlight.put(requestId, change);
        isGroupsOutdated = true;
        changing.add(topic.name());
        out.storeTopic(requestId, change);
    }

    private TopicState ordered(TopicState next) {
        TopicState before = topicsById.get(next.topicId());
        return before != null && allStates(before).stream().anyMatch(PartitionState::waitsForRepair)
                ? next.withRevision(WaitingTopic.nextRevision(before, next.config()))
                : next;
    }

    private List<List<Integer>> place(
            Placement placement, int firstPartition, int count, int replicas, List<BrokerRegistration> running) {
        return switch (placement) {
            case SPREAD -> ReplicaPlacement.spread(running, count, replicas, random);
            case SEQUENTIAL ->
                ReplicaPlacement.sequential(
                        running.stream()
                                .map(BrokerRegistration::broker)
                                .sorted()
                                .toList(),
                        firstPartition,
                        count,
                        replicas);
        };
    }

    private static List<BrokerRegistration> running(Map<Integer, BrokerRegistration> brokers) {
        return brokers.values().stream().filter(BrokerRegistration::isRunning).toList();
    }

    /** A random id in the layout of a version 4 UUID. */
    private UUID newTopicId() {
        long high = (random.nextLong() & ~0xF000L) | 0x4000L;
        long low = (random.nextLong() & 0x3FFFFFFFFFFFFFFFL) | 0x8000000000000000L;
        return new UUID(high, low);
    }
}
