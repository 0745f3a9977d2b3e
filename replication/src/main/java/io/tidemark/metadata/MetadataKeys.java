package io.tidemark.metadata;

import io.tidemark.coordination.Key;
import io.tidemark.partition.PartitionId;
import java.util.Optional;
import java.util.UUID;

/**
 * The keys that brokers use in the coordination store, relative to its chroot or prefix. A key with a value has no
 * children. The {@code ...Of} methods parse a key and return empty for a key of another kind.
 */
public final class MetadataKeys {
    /** The cluster's id, a UUID as text. Never deleted. */
    public static final Key CLUSTER_ID = Key.of("/cluster/id");
    /** Overrides the replication throttle of every broker, in bytes per second. */
    public static final Key REPLICATION_THROTTLE = Key.of("/cluster/replication_throttle");
    /** While the throttle is temporary: the one to restore, or an empty value if there was none. */
    public static final Key SAVED_THROTTLE = Key.of("/cluster/saved_replication_throttle");
    /** Directory of the brokers that are being drained or were retired. */
    public static final Key DRAINS = Key.of("/cluster/drains");
    /** Directory of the registrations of live brokers. */
    public static final Key BROKER_IDS = Key.of("/brokers/ids");
    /** Directory of the last incarnation of every broker that ever registered. */
    public static final Key BROKER_INCARNATIONS = Key.of("/brokers/incarnations");

    /** Holds a counter per broker that reveals a rollback of the store. */
    public static final Key BROKER_CHECKPOINTS = Key.of("/brokers/checkpoints");

    /** Since the last repair: the round in which each broker has published its inventory, and the part count. */
    public static final Key REPORTS = Key.of("/brokers/reports");

    /** Since the last repair: the parts of the inventories. */
    public static final Key INVENTORIES = Key.of("/brokers/inventories");

    /** Has the id of each topic that the running repair must give up, by an operator's decision. */
    public static final Key GIVEN_UP = Key.of("/brokers/given_up");

    public static final Key TOPICS = Key.of("/brokers/topics");
    /** Directory of tombstones, by topic id. */
    public static final Key TOMBSTONES = Key.of("/brokers/tombstones");
    /** Directory of deletion requests, by topic name. */
    public static final Key DELETE_TOPICS = Key.of("/admin/delete_topics");
    /** The controller's broker id and incarnation. Ephemeral. */
    public static final Key CONTROLLER = Key.of("/controller");
    /** Incremented in the transaction that creates {@link #CONTROLLER}. */
    public static final Key CONTROLLER_EPOCH = Key.of("/controller_epoch");
    /** Directory of requests from operators. */
    public static final Key ADMIN = Key.of("/admin");
    /** Deleted once the requested reassignments are in the partition states. */
    public static final Key REASSIGN_PARTITIONS = ADMIN.child("reassign_partitions");
    /** Deleted once the requested elections are complete. */
    public static final Key PREFERRED_REPLICA_ELECTION = ADMIN.child("preferred_replica_election");
    /** The next producer id for brokers of release 0.1. Later brokers draw random ids. */
    public static final Key PRODUCER_IDS = Key.of("/producer_ids");

    private static final String TOPIC = "topic";
    private static final String PARTITIONS = "partitions";
    private static final String STATE = "state";

    private MetadataKeys() {}

    public static Key brokerId(int broker) {
        return BROKER_IDS.child(Integer.toString(broker));
    }

    public static Key brokerIncarnation(int broker) {
        return BROKER_INCARNATIONS.child(Integer.toString(broker));
    }

    /** The sequence number of a broker's last metadata checkpoint. */
    public static Key brokerCheckpoint(int broker) {
        return BROKER_CHECKPOINTS.child(Integer.toString(broker));
    }

    /** Lists the logs that a broker must quarantine before the incarnation after the given one (R39). */
    public static Key divergedLogs(int broker, long incarnation) {
        return Key.of("/brokers/diverged/" + broker + "-" + incarnation);
    }

    /** Holds {@code draining}, or the broker's last incarnation when it was retired. */
    public static Key drain(int broker) {
        return DRAINS.child(Integer.toString(broker));
    }

    public static Optional<Integer> drainOf(Key key) {
        return key.isRoot() || !key.parent().equals(DRAINS) ? Optional.empty() : number(key.name());
    }

    public static Key topic(String topic) {
        return TOPICS.child(topic).child(TOPIC);
    }

    public static Key partitionState(String topic, PartitionId id) {
        return TOPICS.child(topic + "/" + id.topicId() + "/" + PARTITIONS + "/" + id.partition() + "/" + STATE);
    }

    public static Key tombstone(UUID topicId) {
        return TOMBSTONES.child(topicId.toString());
    }

    public static Optional<UUID> tombstoneOf(Key key) {
        return key.isRoot() || !key.parent().equals(TOMBSTONES) ? Optional.empty() : uuid(key.name());
    }

    public static Optional<String> deleteTopicOf(Key key) {
        return key.isRoot() || !key.parent().equals(DELETE_TOPICS) ? Optional.empty() : Optional.of(key.name());
    }

    public static Optional<Integer> brokerOf(Key key) {
        return key.isRoot() || !key.parent().equals(BROKER_IDS) ? Optional.empty() : number(key.name());
    }

    public static Optional<String> topicOf(Key key) {
        String[] parts = partsBelowTopics(key);
        return parts.length == 2 && parts[1].equals(TOPIC) ? Optional.of(parts[0]) : Optional.empty();
    }

    public static Optional<PartitionKey> partitionOf(Key key) {
        String[] parts = partsBelowTopics(key);
        if (parts.length != 5 || !parts[2].equals(PARTITIONS) || !parts[4].equals(STATE)) {
            return Optional.empty();
        }
        Optional<UUID> topicId = uuid(parts[1]);
        Optional<Integer> partition = number(parts[3]);
        return topicId.isPresent() && partition.isPresent()
                ? Optional.of(new PartitionKey(parts[0], new PartitionId(topicId.get(), partition.get())))
                : Optional.empty();
    }

    private static String[] partsBelowTopics(Key key) {
        return TOPICS.isAncestorOf(key)
                ? key.path().substring(TOPICS.path().length() + 1).split("/", -1)
                : new String[0];
    }

    private static Optional<Integer> number(String text) {
        try {
            int number = Integer.parseInt(text);
            return number >= 0 && Integer.toString(number).equals(text) ? Optional.of(number) : Optional.empty();
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    private static Optional<UUID> uuid(String text) {
        try {
            UUID uuid = UUID.fromString(text);
            return uuid.toString().equals(text) ? Optional.of(uuid) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** A parsed partition state key. */
    public record PartitionKey(String topic, PartitionId id) {}
}
