package io.tidemark.broker.internal;

import io.tidemark.client.internal.Lag;
import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionId;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.agrona.concurrent.NanoClock;

/**
 * Finds the last records of partitions for a series of samples. That means reading the log, so it is done only where
 * markers could make a group look stuck, and takes at most a tenth of the time. Sampler's thread only.
 */
final class RecordEnds {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int SEARCHES_MAX = 256;
    private static final int PAUSE_FACTOR = 9;

    /** What is known of a partition. Its last search covered {@code searched}, and found {@code recordEnd} or -1. */
    private static final class Known {
        private long highWatermark = ClusterSample.UNKNOWN;
        private Lag.Range searched = new Lag.Range(0, 0);
        private long recordEnd = -1;
        private long round;

        boolean covers(SampledOffsets.Partition partition) {
            return recordEnd >= 0
                    && searched.end() == partition.highWatermark
                    && (recordEnd > searched.from() || searched.from() <= partition.lowestWaiting());
        }

        /** In a growing partition, a group that is before a known record lags in any case. */
        boolean needsSearch(SampledOffsets.Partition partition) {
            return partition.highestWaiting() >= 0
                    && !covers(partition)
                    && (highWatermark == partition.highWatermark || recordEnd <= partition.highestWaiting());
        }
    }

    private final BiFunction<Map<TopicPartition, Lag.Range>, Duration, Map<TopicPartition, Long>> search;
    private final NanoClock clock;
    private final Map<PartitionId, Known> known = new HashMap<>();
    private long round;
    private long searchAtNs;

    /** {@code search} is {@link Lag#recordEnds} with a client. */
    RecordEnds(
            BiFunction<Map<TopicPartition, Lag.Range>, Duration, Map<TopicPartition, Long>> search, NanoClock clock) {
        this.search = search;
        this.clock = clock;
        this.searchAtNs = clock.nanoTime();
    }

    /** Sets the record end of each partition, to its high watermark unless a search has found a lower one. */
    void apply(Map<PartitionId, SampledOffsets.Partition> partitions) {
        known.keySet().retainAll(partitions.keySet());
        long startNs = clock.nanoTime();
        if (startNs - searchAtNs >= 0) {
            search(partitions.values().stream()
                    .filter(partition -> of(partition).needsSearch(partition))
                    .sorted(Comparator.comparingLong(partition -> of(partition).round))
                    .limit(SEARCHES_MAX)
                    .toList());
            searchAtNs = startNs + (1 + PAUSE_FACTOR) * (clock.nanoTime() - startNs);
        }
        for (SampledOffsets.Partition partition : partitions.values()) {
            Known last = of(partition);
            partition.recordEnd = last.covers(partition) ? last.recordEnd : partition.highWatermark;
            last.highWatermark = partition.highWatermark;
        }
    }

    private Known of(SampledOffsets.Partition partition) {
        return known.computeIfAbsent(partition.id, id -> new Known());
    }

    private void search(List<SampledOffsets.Partition> partitions) {
        Map<TopicPartition, Lag.Range> ranges = new HashMap<>();
        round++;
        for (SampledOffsets.Partition partition : partitions) {
            Known last = of(partition);
            last.round = round;
            last.searched = new Lag.Range(partition.lowestWaiting(), partition.highWatermark);
            last.recordEnd = -1;
            ranges.put(partition.name(), last.searched);
        }
        Map<TopicPartition, Long> found = search.apply(ranges, TIMEOUT);
        partitions.forEach(partition -> of(partition).recordEnd = found.getOrDefault(partition.name(), -1L));
    }
}
