package io.tidemark.broker.internal;

import io.tidemark.client.internal.admin.ClusterReader;
import io.tidemark.client.internal.admin.Lag;
import io.tidemark.client.internal.admin.RecordTimes;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import java.time.Instant;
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
    private Map<String, Instant> oldestUnread = Map.of();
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
        ClusterReader.Progress<PartitionId> progress = sample.progress();
        times.wantLast(progress);
        sample.groups().stream()
                .flatMap(group -> group.offsets().stream())
                .filter(offset -> offset.lag() > 0)
                .limit(UNREAD_OFFSETS_MAX)
                .forEach(offset -> times.want(
                        offset.partition(),
                        sample.highWatermarks().getOrDefault(offset.partition(), 0L),
                        position(progress, offset)));
        cluster.read(times, id -> name(image, id));

        latestRecords = times.lastTimestamps(progress);
        oldestUnread = new HashMap<>();
        for (ClusterSample.Group group : sample.groups()) {
            Lag.Total total = new Lag.Total();
            for (ClusterSample.Offset offset : group.offsets()) {
                long position = position(progress, offset);
                if (times.mayHaveRecords(offset.partition(), position)) {
                    total.add(offset.lag(), times.timestampFrom(offset.partition(), position));
                }
            }
            oldestUnread.compute(group.id(), (id, none) -> total.oldestUnread());
        }
    }

    private static long position(ClusterReader.Progress<PartitionId> progress, ClusterSample.Offset offset) {
        return Lag.position(offset.committed(), progress.logStart(offset.partition()));
    }

    private static @Nullable TopicPartition name(ClusterImage image, PartitionId id) {
        return image.topic(id.topicId())
                .map(topic -> new TopicPartition(topic.name(), id.partition()))
                .orElse(null);
    }
}
