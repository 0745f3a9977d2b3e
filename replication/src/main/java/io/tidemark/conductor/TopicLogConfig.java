package io.tidemark.conductor;

import io.tidemark.image.TopicConfig;
import io.tidemark.image.TopicState;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import java.time.Duration;
import java.util.Map;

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
        topic.retentionBytes()
                .ifPresent(bytes -> log.retentionBytes(bytes == TopicConfig.NO_LIMIT ? LogConfig.UNLIMITED : bytes));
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

    private static Duration duration(long ms) {
        return ms == TopicConfig.NO_LIMIT ? LogConfig.FOREVER : Duration.ofMillis(ms);
    }
}
