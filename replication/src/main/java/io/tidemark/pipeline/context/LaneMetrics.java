package io.tidemark.pipeline.context;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metrics.internal.Counter;
import io.tidemark.metrics.internal.LatencyRecorder;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.metrics.internal.Traffic;
import io.tidemark.partition.InvariantException;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.pipeline.state.PartitionRole;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A lane's published metrics. The lane writes, and any thread reads without waiting for it. */
public final class LaneMetrics {
    private final Traffic total = new Traffic();
    private final Counter produceErrors = new Counter();
    private final LatencyRecorder commitLatency = new LatencyRecorder();
    private final Map<PartitionId, LanePartition> replicas = new ConcurrentHashMap<>();
    private final Map<UUID, Topic> topics = new ConcurrentHashMap<>();
    private volatile int connections;

    /** Outlives the lane's replicas of the topic, so that a reassignment does not lower the broker's sum. */
    private static final class Topic {
        private final Traffic traffic;
        private int replicaCount;

        private Topic(Traffic total) {
            traffic = new Traffic(total);
        }
    }

    public void onOpened(LanePartition partition, ClusterImage image) {
        Topic topic = topics.get(partition.id.topicId());
        if (topic == null) {
            topics.entrySet()
                    .removeIf(known -> known.getValue().replicaCount == 0
                            && image.topic(known.getKey()).isEmpty());
            topic = new Topic(total);
            topics.put(partition.id.topicId(), topic);
        }
        partition.served.countIn(topic.traffic);
        if (replicas.put(partition.id, partition) == null) {
            topic.replicaCount++;
        }
    }

    public void onReleased(PartitionId id) {
        Topic topic = topics.get(id.topicId());
        if (replicas.remove(id) != null && topic != null) {
            topic.replicaCount--;
        }
    }

    public void onCommitted(long latencyNs) {
        commitLatency.record(latencyNs);
    }

    public void onProduceError() {
        produceErrors.add(1);
    }

    public void connections(int count) {
        connections = count;
    }

    public void onClosed() {
        connections = 0;
        replicas.clear();
    }

    public void addReplicaSizes(Map<PartitionId, Long> sizes) {
        replicas.forEach((id, partition) -> sizes.put(id, partition.log.sizeBytes()));
    }

    /** Describes the replicas that a violated invariant has stopped. */
    public Stream<String> violations() {
        return replicas.values().stream().mapMulti((partition, found) -> {
            InvariantException cause = partition.faults.violation();
            if (cause != null) {
                found.accept(
                        "the replica of " + partition.log.partition() + " has stopped, because " + cause.getMessage());
            }
        });
    }

    public void addTopicTraffic(Map<UUID, Traffic.Counts> traffic) {
        topics.forEach((id, topic) -> traffic.merge(id, topic.traffic.counts(), Traffic.Counts::plus));
    }

    /** A stalled or failed lane keeps its old roles, so the caller decides which partitions count as led. */
    public void addTo(SnapshotBuilder snapshot, ClusterImage image, Map<PartitionId, PartitionState> led) {
        total.addAsTotal(snapshot);
        snapshot.add(MetricName.PRODUCE_ERRORS, produceErrors.get());
        snapshot.add(MetricName.COMMIT_LATENCY_SECONDS, commitLatency);
        snapshot.add(MetricName.CONNECTIONS_OPEN, connections);
        snapshot.add(MetricName.REPLICAS_HOSTED, replicas.size());
        snapshot.add(MetricName.REPLICAS_INCONSISTENT, violations().count());
        snapshot.max(MetricName.REPLICA_LAG_MAX_RECORDS, 0);
        snapshot.max(MetricName.TRANSACTION_AGE_MAX_SECONDS, 0);
        topics.forEach(
                (id, topic) -> image.topic(id).ifPresent(known -> topic.traffic.addAsTopic(snapshot, known.name())));
        replicas.forEach((id, partition) -> image.topic(id.topicId()).ifPresent(topic -> {
            snapshot.add(MetricName.TOPIC_SIZE_BYTES, partition.log.sizeBytes(), topic.name());
            PartitionState state = led.get(id);
            if (state != null && partition.handle.gauge().role() == PartitionRole.LEADER) {
                addLeader(snapshot, topic.name(), partition, state);
            }
        }));
    }

    private static void addLeader(
            SnapshotBuilder snapshot, String topic, LanePartition partition, PartitionState state) {
        int number = partition.id.partition();
        PartitionGauge gauge = partition.handle.gauge();
        snapshot.add(MetricName.PARTITION_HIGH_WATERMARK, gauge.highWatermark(), topic, number);
        snapshot.max(
                MetricName.TRANSACTION_AGE_MAX_SECONDS, TimeUnit.NANOSECONDS.toSeconds(gauge.oldestTransactionNs()));
        long logEnd = gauge.logEndOffset();
        snapshot.add(MetricName.PARTITION_LOG_END_OFFSET, logEnd, topic, number);
        Set<Integer> brokers = new TreeSet<>(state.assignment());
        brokers.addAll(state.adding());
        for (int broker : brokers) {
            if (broker != state.leader().broker()) {
                long lag = Math.max(0, logEnd - partition.served.followers().offsetOf(broker));
                snapshot.add(MetricName.REPLICA_LAG_RECORDS, lag, topic, number, broker);
                snapshot.max(MetricName.REPLICA_LAG_MAX_RECORDS, lag);
            }
        }
    }
}
