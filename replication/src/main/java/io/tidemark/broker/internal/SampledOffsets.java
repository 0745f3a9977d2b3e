package io.tidemark.broker.internal;

import io.tidemark.client.internal.admin.Lag;
import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionId;
import java.util.AbstractList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A group's offsets in a sample, without an object for each. Immutable once the sample is published. */
final class SampledOffsets extends AbstractList<ClusterSample.Offset> {
    static final long OFFSET_BYTES = 16;

    /** In place of a waiting time: the group has committed another offset since the previous sample. */
    static final int MOVED = -1;

    /** What all groups in a sample share of a partition. */
    static final class Partition {
        final String topic;
        final PartitionId id;
        long logStart;
        long highWatermark = ClusterSample.UNKNOWN;
        long recordEnd = ClusterSample.UNKNOWN;

        /** Whether a group stays at an offset below the high watermark. */
        boolean hasWaitingGroup;

        Partition(String topic, PartitionId id) {
            this.topic = topic;
            this.id = id;
        }

        TopicPartition name() {
            return new TopicPartition(topic, id.partition());
        }
    }

    private final Partition[] partitions;
    private final long[] committed;
    private final int[] waitedMs;

    /** Compares the offsets with the group's in the previous sample, and adds {@code elapsedMs} to each wait. */
    SampledOffsets(Map<Partition, Long> offsets, List<ClusterSample.Offset> previous, int elapsedMs) {
        this.partitions = offsets.keySet().toArray(new Partition[0]);
        this.committed = offsets.values().stream().mapToLong(Long::longValue).toArray();
        this.waitedMs = new int[committed.length];
        Map<PartitionId, ClusterSample.Offset> earlier = new HashMap<>();
        previous.forEach(offset -> earlier.put(offset.partition(), offset));
        for (int i = 0; i < committed.length; i++) {
            ClusterSample.Offset before = earlier.get(partitions[i].id);
            if (before != null && before.committed() != committed[i]) {
                waitedMs[i] = MOVED;
            } else if (before != null && before.lag() > 0) {
                waitedMs[i] = (int) Math.min(Integer.MAX_VALUE, (long) before.waitedMs() + elapsedMs);
            }
        }
    }

    /** Tells the partitions, once they have their high watermarks, whether this group waits. */
    void reportWaiting() {
        for (int i = 0; i < committed.length; i++) {
            Partition partition = partitions[i];
            partition.hasWaitingGroup |=
                    waitedMs[i] != MOVED && Lag.position(committed[i], partition.logStart) < partition.highWatermark;
        }
    }

    /** Returns the offsets that are wanted. Copies nothing if all are. */
    static List<ClusterSample.Offset> filter(
            List<ClusterSample.Offset> offsets, Predicate<ClusterSample.Offset> isWanted) {
        int[] kept = IntStream.range(0, offsets.size())
                .filter(index -> isWanted.test(offsets.get(index)))
                .toArray();
        if (kept.length == offsets.size()) {
            return offsets;
        }
        return new AbstractList<>() {
            @Override
            public ClusterSample.Offset get(int index) {
                return offsets.get(kept[index]);
            }

            @Override
            public int size() {
                return kept.length;
            }
        };
    }

    @Override
    public ClusterSample.Offset get(int index) {
        Partition partition = partitions[index];
        long lag = partition.highWatermark == ClusterSample.UNKNOWN
                ? ClusterSample.UNKNOWN
                : Lag.of(committed[index], partition.logStart, partition.recordEnd);
        return new ClusterSample.Offset(
                partition.topic, partition.id, committed[index], lag, Math.max(0, waitedMs[index]));
    }

    @Override
    public int size() {
        return committed.length;
    }
}
