package io.tidemark.client;

import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a partition holds. A figure is null if it is {@linkplain Admin#topicUsage unknown}.
 *
 * <p>The difference of the two offsets is an upper bound of the number of records. The marker that ends a transaction
 * has an offset too, and compaction leaves gaps.
 *
 * @param partition the partition's number
 * @param startOffset the first offset that the leader has
 * @param endOffset the high watermark
 * @param sizeBytes the size of the leader's log, without its indexes
 * @param replicaSizes that size on each broker that has reported one, by broker id
 * @param latestRecord the timestamp of the last record that was not aborted, or the largest one in its batch; also null
 *     if there is no such record, or it has no timestamp
 * @param isLatestRecordKnown false if {@code latestRecord} is null because it is unknown
 */
public record PartitionUsage(
        int partition,
        @Nullable Long startOffset,
        @Nullable Long endOffset,
        @Nullable Long sizeBytes,
        Map<Integer, Long> replicaSizes,
        @Nullable Instant latestRecord,
        boolean isLatestRecordKnown) {}
