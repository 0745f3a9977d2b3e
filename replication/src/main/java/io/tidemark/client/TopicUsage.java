package io.tidemark.client;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a topic holds. A figure is null if it is {@linkplain Admin#topicUsage unknown}.
 *
 * @param topic the topic's name, settings and replicas
 * @param partitions the partitions, in order
 * @param retentionMs the topic's setting, or else the longest default among its brokers that replied; -1 if the age of
 *     records has no limit, as in a topic that is only compacted
 * @param retentionBytes the same for the size of each partition
 */
public record TopicUsage(
        TopicDescription topic,
        List<PartitionUsage> partitions,
        @Nullable Long retentionMs,
        @Nullable Long retentionBytes) {
    /** Returns the size of one replica of each partition, or null if that of any partition is unknown. */
    public @Nullable Long sizeBytes() {
        long total = 0;
        for (PartitionUsage partition : partitions) {
            final Long size = partition.sizeBytes();
            if (size == null) {
                return null;
            }
            total += size;
        }
        return total;
    }

    /** Returns whether every partition's latest record is known. */
    public boolean isLatestRecordKnown() {
        return partitions.stream().allMatch(PartitionUsage::isLatestRecordKnown);
    }

    /** Returns the latest of the partitions' times, or null if there is none or any of them is unknown. */
    public @Nullable Instant latestRecord() {
        return partitions.stream()
                .map(PartitionUsage::latestRecord)
                .filter(Objects::nonNull)
                .max(Instant::compareTo)
                .filter(latest -> isLatestRecordKnown())
                .orElse(null);
    }
}
