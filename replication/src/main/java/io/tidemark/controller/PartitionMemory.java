package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.PartitionState;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Estimates the heap that topics take on each broker. Every broker holds the metadata of all partitions, and must be
 * able to become the controller. Not thread-safe.
 */
public final class PartitionMemory {
    static final int TOPIC_BYTES = 1024;
    static final int PARTITION_BYTES = 1536;
    static final int REPLICA_BYTES = 6656;

    private final Map<Integer, Integer> replicas = new HashMap<>();
    private long topics;
    private long partitions;

    /** Returns the estimate for one broker. */
    public static long usedBytes(ClusterImage image, int broker) {
        PartitionMemory memory = new PartitionMemory();
        image.topics().forEach(topic -> memory.add(true, topic.partitions()));
        image.forEachPartition((id, known) -> memory.addReplicas(known.state()));
        return memory.bytesOn(broker);
    }

    void add(boolean isNewTopic, int partitionCount) {
        topics += isNewTopic ? 1 : 0;
        partitions += partitionCount;
    }

    void addReplicas(PartitionState state) {
        state.assignment().forEach(this::addReplica);
        for (int broker : state.adding()) {
            if (!state.assignment().contains(broker)) {
                addReplica(broker);
            }
        }
    }

    void addReplica(int broker) {
        replicas.merge(broker, 1, Integer::sum);
    }

    /** Returns why one of the brokers cannot hold what was added, or empty if all can. */
    Optional<String> rejection(Collection<BrokerRegistration> brokers) {
        return brokers.stream()
                .filter(broker ->
                        broker.partitionMemoryBytes() > 0 && bytesOn(broker.broker()) > broker.partitionMemoryBytes())
                .findFirst()
                .map(broker -> "too many partitions for a broker's memory: broker=" + broker.broker() + ", replicas="
                        + replicas.getOrDefault(broker.broker(), 0) + ", clusterPartitions=" + partitions
                        + ", neededBytes=" + bytesOn(broker.broker()) + ", limitBytes="
                        + broker.partitionMemoryBytes()
                        + "; use fewer partitions, delete topics, or raise that broker's memory.bytes and heap");
    }

    private long bytesOn(int broker) {
        return topics * TOPIC_BYTES
                + partitions * PARTITION_BYTES
                + (long) replicas.getOrDefault(broker, 0) * REPLICA_BYTES;
    }
}
