package io.tidemark.migration;

import io.tidemark.coordination.Key;
import io.tidemark.coordination.TooLargeException;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.move.StoreContents;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Checks that every back end can store a snapshot and that brokers can read it. Topics are not compared with their
 * partitions, because a store holds only some of them while a topic is being created or deleted.
 */
final class SnapshotValidator {
    private static final Pattern CLUSTER_ID = Pattern.compile("[\\w-]{1,64}");
    private static final List<Key> RESERVED =
            List.of(MetadataKeys.CLUSTER_ID, MetadataKeys.BROKER_IDS, MetadataKeys.CONTROLLER);
    private static final Set<Key> COUNTERS = Set.of(MetadataKeys.CONTROLLER_EPOCH, MetadataKeys.PRODUCER_IDS);
    private static final Set<Key> DIRECTORIES = Set.of(
            MetadataKeys.TOPICS,
            MetadataKeys.TOMBSTONES,
            MetadataKeys.BROKER_INCARNATIONS,
            MetadataKeys.BROKER_CHECKPOINTS,
            MetadataKeys.ADMIN,
            MetadataKeys.DELETE_TOPICS);

    private SnapshotValidator() {}

    /** Also rejects the ZooKeeper tree of a Kafka cluster, which has the same keys but JSON as its cluster id. */
    static String checkClusterId(String clusterId) {
        if (!CLUSTER_ID.matcher(clusterId).matches()) {
            throw new MigrationException("not the id of a Tidemark cluster: clusterId=" + clusterId);
        }
        return clusterId;
    }

    static void checkEntry(Key key, byte[] value) {
        if (!StoreContents.covers(key)
                || DIRECTORIES.contains(key)
                || MetadataKeys.REPLICATION_THROTTLE.isAncestorOf(key)
                || COUNTERS.stream().anyMatch(counter -> counter.isAncestorOf(key))
                || RESERVED.stream()
                        .anyMatch(other -> other.equals(key) || other.isAncestorOf(key) || key.isAncestorOf(other))) {
            throw new MigrationException("key cannot be imported: key=" + key);
        }
        try {
            // Building a transaction checks the size limits.
            var unused = Txn.builder().create(key, value).build();
            decode(key, value);
        } catch (MetadataFormatException | TooLargeException e) {
            throw new MigrationException(String.valueOf(e.getMessage()), e);
        }
    }

    private static void decode(Key key, byte[] value) {
        if (COUNTERS.contains(key)
                || key.parent().equals(MetadataKeys.BROKER_INCARNATIONS)
                || key.parent().equals(MetadataKeys.BROKER_CHECKPOINTS)) {
            MetadataJson.decodeNumber(key.path(), value);
        } else if (key.equals(MetadataKeys.REPLICATION_THROTTLE)) {
            MetadataJson.decodeRate(key.path(), value);
        } else if (MetadataKeys.partitionOf(key).isPresent()) {
            MetadataJson.decodePartition(key.path(), value);
        } else if (MetadataKeys.tombstoneOf(key).isPresent()) {
            MetadataJson.decodeTombstone(key.path(), value);
        } else if (MetadataKeys.topicOf(key).isPresent() && !MetadataJson.isNoTopic(value)) {
            String name = MetadataJson.decodeTopic(key.path(), value).name();
            if (!name.equals(key.parent().name())) {
                throw new MigrationException("topic name differs from its key: key=" + key + ", name=" + name);
            }
        }
    }

    static void checkNoNestedKeys(Set<Key> keys) {
        for (Key key : keys) {
            for (Key parent = key.parent(); !parent.isRoot(); parent = parent.parent()) {
                if (keys.contains(parent)) {
                    throw new MigrationException(
                            "a key with a value cannot have children: key=" + parent + ", child=" + key);
                }
            }
        }
    }
}
