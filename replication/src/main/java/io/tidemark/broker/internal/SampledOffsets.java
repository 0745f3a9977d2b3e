package io.tidemark.broker.internal;

import io.tidemark.partition.PartitionId;
import java.util.AbstractList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A group's offsets in a sample, without an object for each. Immutable once the sample is published. */
final class SampledOffsets extends AbstractList<ClusterSample.Offset> {
    static final long OFFSET_BYTES = 12;

    /** What all groups in a sample share of a partition. */
    static final class Partition {
        final String topic;
        final PartitionId id;
        long highWatermark = ClusterSample.UNKNOWN;

        Partition(String topic, PartitionId id) {
            this.topic = topic;
            this.id = id;
        }
    }

    private final Partition[] partitions;
    private final long[] committed;

    SampledOffsets(Partition[] partitions, long[] committed) {
        this.partitions = partitions;
        this.committed = committed;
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
                : Math.max(0, partition.highWatermark - committed[index]);
        return new ClusterSample.Offset(partition.topic, partition.id, committed[index], lag);
    }

    @Override
    public int size() {
        return committed.length;
    }
}
