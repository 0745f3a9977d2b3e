package io.tidemark.broker.internal;

import io.tidemark.client.internal.Lag;
import io.tidemark.client.internal.admin.ClusterReader;
import io.tidemark.client.internal.admin.RecordTimes;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Adds sizes and the times of records to a series of samples. Brokers read their logs for the times, so those are
 * refreshed for at most a tenth of the time: after a search of 2 s, the samples of the next 18 s repeat its result.
 * Sampler's thread only.
 */
final class UsageSampler {
    private static final int PAUSE_FACTOR = 9;

    /** Bounds the memory of a search. Further groups get no time. */
    private static final int UNREAD_OFFSETS_MAX = 16_384;

    private final NanoClock clock;
    private Map<PartitionId, Long> latestRecords = Map.of();
    private Map<String, Long> oldestUnread = Map.of();
    private long searchAtNs;

    UsageSampler(NanoClock clock) {
        this.clock = clock;
        this.searchAtNs = clock.nanoTime();
    }

    ClusterSample.Usage read(ClusterReader cluster, ClusterImage image, ClusterSample sample) {
        Set<Integer> replying = sample.counters().entrySet().stream()
                .filter(broker -> broker.getValue().isPresent())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        Supplier<Map<Integer, StorageReport>> storage = cluster.storage(replying);
        long startNs = clock.nanoTime();
        if (startNs - searchAtNs >= 0) {
            search(cluster, image, sample);
            searchAtNs = startNs + (1 + PAUSE_FACTOR) * (clock.nanoTime() - startNs);
        }
        return new ClusterSample.Usage(storage.get(), latestRecords, oldestUnread);
    }

    private void search(ClusterReader cluster, ClusterImage image, ClusterSample sample) {
        RecordTimes<PartitionId> times = new RecordTimes<>();
        sample.highWatermarks().forEach((id, end) -> {
            if (end > sample.logStart(id)) {
                times.wantLast(id, end);
            }
        });
        sample.groups().stream()
                .flatMap(group -> group.offsets().stream())
                .filter(offset -> offset.lag() > 0)
                .limit(UNREAD_OFFSETS_MAX)
                .forEach(offset -> times.want(
                        offset.partition(),
                        sample.highWatermarks().getOrDefault(offset.partition(), 0L),
                        position(sample, offset)));
        cluster.read(times, id -> name(image, id));

        Map<PartitionId, Long> latest = new HashMap<>();
        sample.highWatermarks().forEach((id, end) -> {
            if (end == sample.logStart(id) || times.recordEnd(id) != RecordTimes.NONE) {
                latest.put(id, times.lastTimestamp(id));
            }
        });
        latestRecords = latest;
        oldestUnread = new HashMap<>();
        // An unknown timestamp is negative, and so makes the minimum unknown too.
        sample.groups()
                .forEach(group -> group.offsets().stream()
                        .filter(offset ->
                                offset.lag() > 0 && times.mayHaveRecords(offset.partition(), position(sample, offset)))
                        .mapToLong(offset -> times.timestampFrom(offset.partition(), position(sample, offset)))
                        .min()
                        .ifPresent(timestamp -> oldestUnread.put(group.id(), timestamp)));
    }

    private static long position(ClusterSample sample, ClusterSample.Offset offset) {
        return Lag.position(offset.committed(), sample.logStart(offset.partition()));
    }

    private static @Nullable TopicPartition name(ClusterImage image, PartitionId id) {
        return image.topic(id.topicId())
                .map(topic -> new TopicPartition(topic.name(), id.partition()))
                .orElse(null);
    }
}
