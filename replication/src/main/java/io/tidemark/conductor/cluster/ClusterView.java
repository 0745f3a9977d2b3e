package io.tidemark.conductor.cluster;

import io.tidemark.controller.DeletedTopics;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * This broker's cache of registrations, topics and partition states. Watches, the controller and local writes update it
 * in any order; an older state never replaces a newer one.
 *
 * <p><b>Threading:</b> owned by the conductor, but any thread may call {@link #image}, {@link #unheard()} and {@link
 * #silentInOutage()}.
 */
public final class ClusterView {
    private final Map<Integer, PeerAddress> lastAddresses = new HashMap<>();
    private final Map<Integer, BrokerRegistration> latest = new TreeMap<>();
    private final Map<UUID, TopicState> topics = new HashMap<>();
    private final Map<PartitionId, StoredPartition> states = new LinkedHashMap<>();
    private final Map<PartitionId, StoredPartition> unpublished = new LinkedHashMap<>();
    private final Set<UUID> unpublishedTopics = new LinkedHashSet<>();
    private final DeletedTopics deleted = new DeletedTopics();
    private final Set<UUID> unpublishedDeletions = new LinkedHashSet<>();
    private final OfflineReasons offline = new OfflineReasons();
    private Map<Integer, KnownBroker> brokers = new TreeMap<>();
    private boolean areBrokersKnown;
    private boolean areTopicsKnown;
    private boolean isDirty;
    private int controllerBroker = ClusterImage.NO_CONTROLLER;
    private long controllerEpoch;
    private Set<Replica> suspected = Set.of();
    private Set<Replica> unreachable = Set.of();
    private volatile List<Replica> unheard = List.of();
    private volatile List<Integer> silentInOutage = List.of();
    private volatile ClusterImage image =
            ClusterImage.empty("").toBuilder().loading(true).build();

    /** Returns the last published snapshot. */
    public ClusterImage image() {
        return image;
    }

    /** Sets the cluster id, which never changes: registration rejects another cluster. */
    public void cluster(String clusterId) {
        if (!image.clusterId().equals(clusterId)) {
            image = ClusterImage.empty(clusterId).toBuilder()
                    .loading(true)
                    .deleted(deleted.all())
                    .build();
            unpublished.putAll(states);
            unpublishedTopics.addAll(topics.keySet());
            unpublishedDeletions.clear();
            isDirty = true;
        }
    }

    public void brokers(Map<Integer, KnownBroker> registered) {
        areBrokersKnown = true;
        brokers = new TreeMap<>(registered);
        for (KnownBroker known : registered.values()) {
            BrokerRegistration broker = known.registration();
            latest.merge(broker.broker(), broker, (a, b) -> b.incarnation() > a.incarnation() ? b : a);
            lastAddresses.put(
                    broker.broker(),
                    new PeerAddress(broker.broker(), broker.incarnation(), broker.host(), broker.port()));
        }
        isDirty = true;
    }

    /** Returns the highest incarnation seen of each broker, also of those that have left. */
    public Collection<BrokerRegistration> latestRegistrations() {
        return latest.values();
    }

    /** Replaces all topics and states, because a repair may have dropped some, or have missed their deletion. */
    public void replace(List<StoredPartition> repaired) {
        unpublishedDeletions.addAll(topics.keySet());
        topics.clear();
        states.clear();
        unpublished.clear();
        isDirty = true;
        repaired.forEach(partition -> deleted.remove(partition.id().topicId()));
        repaired.forEach(this::apply);
    }

    /** Records that the next image has all topics and states of the store. */
    public void markTopicsKnown() {
        isDirty |= !areTopicsKnown;
        areTopicsKnown = true;
    }

    public boolean areTopicsKnown() {
        return areTopicsKnown;
    }

    /** Returns whether the registrations have been read at least once. */
    public boolean areBrokersKnown() {
        return areBrokersKnown;
    }

    @Nullable
    public KnownBroker broker(int broker) {
        return brokers.get(broker);
    }

    public Map<Integer, BrokerRegistration> registrations() {
        Map<Integer, BrokerRegistration> all = new TreeMap<>();
        brokers.forEach((id, known) -> all.put(id, known.registration()));
        return all;
    }

    /** Returns the last registered address, even of a broker that has left; null if it was never seen. */
    @Nullable
    public PeerAddress lastAddress(int broker) {
        return lastAddresses.get(broker);
    }

    /** Returns the registered processes that do not reply to this broker's heartbeats. */
    public List<Replica> unheard() {
        return unheard;
    }

    public void unheard(List<Replica> processes) {
        unheard = List.copyOf(processes);
    }

    /** Returns the brokers that are down, fenced or unreachable while this one serves without a lease. */
    public List<Integer> silentInOutage() {
        return silentInOutage;
    }

    public void silentInOutage(List<Integer> ids) {
        silentInOutage = ids;
    }

    /** Returns the registered processes that do not reply to the heartbeats of two brokers. */
    public Set<Replica> suspected() {
        return suspected;
    }

    public void suspected(Set<Replica> processes) {
        suspected = Set.copyOf(processes);
    }

    /** Returns the registered processes to which this broker cannot connect. */
    public Set<Replica> unreachable() {
        return unreachable;
    }

    public void unreachable(Set<Replica> processes) {
        unreachable = Set.copyOf(processes);
    }

    public void controller(int broker, long epoch) {
        if (epoch >= controllerEpoch && (epoch != controllerEpoch || broker != controllerBroker)) {
            controllerBroker = broker;
            controllerEpoch = epoch;
            offline.clearFindings();
            isDirty = true;
        }
    }

    /** Returns the controller's broker id, or {@link ClusterImage#NO_CONTROLLER}. */
    public int controllerBroker() {
        return controllerBroker;
    }

    /** Returns the highest controller epoch seen, initially 0. */
    public long controllerEpoch() {
        return controllerEpoch;
    }

    /** Applies a state. Returns false if it is not newer than the known one or its topic is deleted. */
    public boolean apply(StoredPartition partition) {
        if (deleted.contains(partition.id().topicId())) {
            return false;
        }
        apply(partition.topic());
        StoredPartition known = states.get(partition.id());
        if (known != null && !partition.isNewerThan(known)) {
            return false;
        }
        states.put(partition.id(), partition);
        unpublished.put(partition.id(), partition);
        isDirty = true;
        return true;
    }

    public void apply(TopicState topic) {
        TopicState known = topics.get(topic.topicId());
        if (!deleted.contains(topic.topicId()) && (known == null || topic.isNewerThan(known))) {
            topics.put(topic.topicId(), topic);
            unpublishedTopics.add(topic.topicId());
            isDirty = true;
        }
    }

    /** Records the controller's reason why a partition is offline, or with an empty one that it has none to add. */
    public void finding(PartitionId id, String reason) {
        isDirty |= states.containsKey(id) && offline.finding(id, reason);
    }

    /** Records whether this broker takes part in a repair of the metadata. */
    public void repairing(boolean isRepairing) {
        isDirty |= offline.repairing(isRepairing);
    }

    String finding(PartitionId id) {
        return offline.finding(id);
    }

    /** Marks a topic as permanently deleted. Returns false if it already was. */
    public boolean delete(UUID topicId) {
        if (!deleted.add(topicId)) {
            return false;
        }
        topics.remove(topicId);
        unpublishedTopics.remove(topicId);
        if (states.keySet().removeIf(id -> id.topicId().equals(topicId))) {
            unpublished.keySet().removeIf(id -> id.topicId().equals(topicId));
        }
        unpublishedDeletions.add(topicId);
        isDirty = true;
        return true;
    }

    public boolean isDeleted(UUID topicId) {
        return deleted.contains(topicId);
    }

    public Set<UUID> deleted() {
        return deleted.all();
    }

    @Nullable
    public StoredPartition partition(PartitionId id) {
        return states.get(id);
    }

    /** Returns a name such as {@code orders-0}, or the id of an unknown partition. */
    public String nameOf(PartitionId id) {
        StoredPartition partition = states.get(id);
        return partition == null ? id.toString() : partition.topic().name() + "-" + id.partition();
    }

    public List<StoredPartition> states() {
        return new ArrayList<>(states.values());
    }

    /** Returns a live view of the known partitions. */
    public Collection<PartitionId> partitions() {
        return states.keySet();
    }

    public List<TopicState> topics() {
        return new ArrayList<>(topics.values());
    }

    @Nullable
    public TopicState topic(UUID topicId) {
        return topics.get(topicId);
    }

    /** Publishes a new image if anything has changed, and returns whether it did. */
    public boolean publish() {
        if (!isDirty) {
            return false;
        }
        ClusterImage.Builder next = image.toBuilder();
        next.loading(!areBrokersKnown || !areTopicsKnown);
        next.controller(controllerBroker, controllerEpoch);
        Map<Integer, BrokerRegistration> registered = registrations();
        next.brokers(registered);
        next.offlineReasons(offline.update(this, registered, unpublished.keySet()));
        if (!unpublishedDeletions.isEmpty()) {
            next.deleted(deleted.all());
        }
        unpublishedDeletions.forEach(next::remove);
        unpublishedDeletions.clear();
        for (UUID topicId : unpublishedTopics) {
            TopicState topic = topics.get(topicId);
            if (topic != null) {
                next.topic(topic);
            }
        }
        unpublishedTopics.clear();
        for (StoredPartition partition : unpublished.values()) {
            next.partition(partition.id(), new VersionedState(partition.state(), partition.version()));
        }
        unpublished.clear();
        isDirty = false;
        image = next.build();
        return true;
    }
}
