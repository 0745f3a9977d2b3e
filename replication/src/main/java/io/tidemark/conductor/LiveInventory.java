package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.log.StorageException;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.rebuild.LogScan;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a running broker adds to the inventory of its data directory. Its partition states are more recent than the
 * saved ones, and it knows of brokers that no disk records. Immutable.
 *
 * @param counted the broker's incarnation in the store
 * @param replicas the metadata of the partitions that are assigned to the broker
 */
record LiveInventory(
        String clusterId,
        int brokerId,
        long counted,
        Map<PartitionId, ReplicaMetadata> replicas,
        List<Replica> brokers) {
    /** Returns what the broker remembers of some partitions. */
    static Map<PartitionId, ReplicaMetadata> metadata(ClusterView view, Predicate<PartitionState> isWanted) {
        Map<PartitionId, ReplicaMetadata> found = new LinkedHashMap<>();
        for (StoredPartition known : view.states()) {
            if (isWanted.test(known.state())) {
                TopicState topic =
                        Objects.requireNonNullElse(view.topic(known.id().topicId()), known.topic());
                found.put(known.id(), new ReplicaMetadata(topic, known.state()));
            }
        }
        return found;
    }

    static LiveInventory of(ClusterView view, String clusterId, int brokerId, long counted) {
        Map<PartitionId, ReplicaMetadata> replicas = metadata(view, state -> state.isReplica(brokerId));
        List<Replica> brokers = view.latestRegistrations().stream()
                .map(seen -> new Replica(seen.broker(), seen.incarnation()))
                .toList();
        return new LiveInventory(clusterId, brokerId, counted, replicas, brokers);
    }

    /** Also begins an incarnation, so that any later loss invalidates the new ISR entries. */
    Inventory complete(BrokerLife life, LogScan scan, Set<UUID> deletedTopics) {
        Map<PartitionId, LogSummary> logs = new LinkedHashMap<>();
        scan.logs().forEach(log -> logs.put(log.id(), log));
        replicas.forEach((id, seen) -> logs.put(id, merge(id, logs.get(id), seen)));

        boolean isNew = beginIncarnation(life);
        List<Replica> known = new ArrayList<>(brokers);
        life.checkpointBrokers().forEach(id -> known.add(new Replica(id, 0)));
        Inventory.Memory memory = new Inventory.Memory(
                known, life.intactSince(), Math.max(life.storedSince(), life.copiedAt()), isNew, true);
        return new Inventory(
                clusterId,
                brokerId,
                life.previousIncarnation(),
                memory.since(life.metadataCheckpoint().incarnation()),
                life.highestControllerEpoch(),
                List.copyOf(logs.values()),
                scan.unidentified(),
                List.of(),
                List.copyOf(deletedTopics),
                Optional.of(memory));
    }

    /** A full disk must not stop the repair. The incarnation in which this process has served is still accurate. */
    private boolean beginIncarnation(BrokerLife life) {
        try {
            life.beginIncarnation(Math.max(counted, life.previousIncarnation()) + 1);
            return true;
        } catch (StorageException unwritable) {
            if (replicas.isEmpty() || life.storedSince() < 0) {
                throw unwritable;
            }
            return false;
        }
    }

    private static LogSummary merge(PartitionId id, @Nullable LogSummary log, ReplicaMetadata known) {
        if (log == null) {
            return new LogSummary(known.topic().name(), id, List.of(), 0, 0, "", Optional.of(known), List.of());
        }
        return new LogSummary(
                log.topic(),
                id,
                log.epochs(),
                log.endOffset(),
                log.highWatermark(),
                log.problem(),
                Optional.of(known.updatedBy(log.saved().orElse(known))),
                log.samples());
    }
}
