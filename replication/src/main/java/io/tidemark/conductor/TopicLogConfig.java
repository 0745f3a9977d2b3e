package io.tidemark.conductor;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;

/** Applies a topic's overrides to the broker's log settings. */
public final class TopicLogConfig {
    /** The active segment is never compacted, so its size bounds the time that a coordinator needs to load. */
    private static final int GROUPS_SEGMENT_BYTES_MAX = 16 << 20;

    private TopicLogConfig() {}

    /** Returns the topic's overrides, with a lower default segment size for the groups topic. */
    public static TopicConfig overrides(LogConfig defaults, TopicState topic) {
        TopicConfig config = topic.config();
        if (!topic.isInternal() || config.number(TopicConfig.SEGMENT_BYTES).isPresent()) {
            return config;
        }
        int bytes = Math.min(defaults.segmentBytes(), GROUPS_SEGMENT_BYTES_MAX);
        return config.with(Map.of(TopicConfig.SEGMENT_BYTES, Integer.toString(bytes)));
    }

    static LogConfig of(LogConfig defaults, TopicConfig topic) {
        LogConfig.Builder log = defaults.toBuilder();
        if (topic.isCompacted()) {
            log.cleanupPolicy(topic.hasRetention() ? CleanupPolicy.COMPACT_AND_DELETE : CleanupPolicy.COMPACT);
        } else if (topic.keepsAllRecords()) {
            log.cleanupPolicy(CleanupPolicy.NONE);
        }
        topic.retentionMs().ifPresent(ms -> log.retentionAge(duration(ms)));
        topic.retentionBytes().ifPresent(bytes -> log.retentionBytes(limit(bytes)));
        topic.minCleanableDirtyRatio().ifPresent(log::dirtyRatioMin);
        topic.number(TopicConfig.DELETE_RETENTION_MS).ifPresent(ms -> log.tombstoneRetention(duration(ms)));
        topic.number(TopicConfig.MIN_COMPACTION_LAG_MS).ifPresent(ms -> log.compactionLagMin(duration(ms)));
        topic.number(TopicConfig.MAX_COMPACTION_LAG_MS).ifPresent(ms -> log.compactionLagMax(duration(ms)));
        topic.number(TopicConfig.SEGMENT_MS).ifPresent(ms -> log.segmentAge(duration(ms)));
        topic.flushMs().ifPresent(ms -> log.flushInterval(duration(ms == 0 ? 1 : ms)));
        int segmentBytes = (int) topic.number(TopicConfig.SEGMENT_BYTES).orElse(defaults.segmentBytes());
        // The lower batch limit only makes the configuration valid: an open log keeps the limit it was opened with.
        return log.segmentBytes(segmentBytes)
                .batchBytesMax(Math.min(segmentBytes, defaults.batchBytesMax()))
                .build();
    }

    /**
     * Returns the longest retention that a partition may have on another broker: the topic's, or else the highest
     * default. A broker whose default is unknown may have any (R36).
     */
    static RetentionRules keptByOthers(
            ClusterImage image, PartitionId id, int self, Map<Integer, RetentionRules> known) {
        TopicConfig topic = image.topic(id.topicId()).map(TopicState::config).orElse(null);
        PartitionState state = image.partition(id).map(VersionedState::state).orElse(null);
        if (topic == null || state == null) {
            return RetentionRules.KEEP_ALL;
        }
        long ageMs = 0;
        long bytes = 0;
        for (int broker : Stream.concat(state.assignment().stream(), state.adding().stream())
                .toList()) {
            if (broker != self) {
                RetentionRules defaults = known.getOrDefault(broker, RetentionRules.KEEP_ALL);
                ageMs = Math.max(ageMs, defaults.ageMaxMs());
                bytes = Math.max(bytes, defaults.bytesMax());
            }
        }
        return new RetentionRules(
                limit(topic.retentionMs().orElse(ageMs)),
                limit(topic.retentionBytes().orElse(bytes)));
    }

    private static long limit(long value) {
        return value == TopicConfig.NO_LIMIT ? Long.MAX_VALUE : value;
    }

    private static Duration duration(long ms) {
        return ms == TopicConfig.NO_LIMIT ? LogConfig.FOREVER : Duration.ofMillis(ms);
    }
}
