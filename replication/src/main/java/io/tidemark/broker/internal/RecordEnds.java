package io.tidemark.broker.internal;

import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.agrona.concurrent.NanoClock;

/**
 * Remembers the last records of partitions between samples, and limits how often their leaders are asked. A leader
 * reads its log for the answer, so it is asked only where markers could make a group look stuck, and for at most a
 * tenth of the time. Sampler's thread only.
 */
final class RecordEnds {
    private static final int SEARCHES_MAX = 256;
    private static final int PAUSE_FACTOR = 9;

    /** The last search below a high watermark. {@code recordEnd} is -1 if it has failed. */
    private record Search(long highWatermark, long recordEnd, long round) {
        static final Search NONE = new Search(ClusterSample.UNKNOWN, -1, 0);

        boolean covers(SampledOffsets.Partition partition) {
            return recordEnd >= 0 && highWatermark == partition.highWatermark;
        }
    }

    private final NanoClock clock;
    private final Map<PartitionId, Search> searches = new HashMap<>();
    private long round;
    private long searchAtNs;

    RecordEnds(NanoClock clock) {
        this.clock = clock;
        this.searchAtNs = clock.nanoTime();
    }

    /**
     * Sets the record end of each partition, to its high watermark unless a search has found a lower one.
     *
     * @param leaders {@link io.tidemark.client.internal.admin.ClusterReader#recordEnds}
     */
    void apply(
            Map<PartitionId, SampledOffsets.Partition> partitions, UnaryOperator<Map<TopicPartition, Long>> leaders) {
        searches.keySet().retainAll(partitions.keySet());
        long startNs = clock.nanoTime();
        if (startNs - searchAtNs >= 0) {
            List<SampledOffsets.Partition> due = partitions.values().stream()
                    .filter(partition ->
                            partition.hasWaitingGroup && !last(partition).covers(partition))
                    .sorted(Comparator.comparingLong(partition -> last(partition).round))
                    .limit(SEARCHES_MAX)
                    .toList();
            Map<TopicPartition, Long> highWatermarks = new HashMap<>();
            due.forEach(partition -> highWatermarks.put(partition.name(), partition.highWatermark));
            Map<TopicPartition, Long> found = leaders.apply(highWatermarks);
            round++;
            due.forEach(partition -> searches.put(
                    partition.id,
                    new Search(partition.highWatermark, found.getOrDefault(partition.name(), -1L), round)));
            searchAtNs = startNs + (1 + PAUSE_FACTOR) * (clock.nanoTime() - startNs);
        }
        for (SampledOffsets.Partition partition : partitions.values()) {
            Search last = last(partition);
            partition.recordEnd = last.covers(partition) ? last.recordEnd : partition.highWatermark;
        }
    }

    private Search last(SampledOffsets.Partition partition) {
        return searches.getOrDefault(partition.id, Search.NONE);
    }
}
