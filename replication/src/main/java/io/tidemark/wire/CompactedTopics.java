package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/** What both ports say when they refuse to add partitions to a compacted topic. */
@ApiStatus.Internal
public final class CompactedTopics {
    private CompactedTopics() {}

    /** {@code hasRecords} is false if a leader has not said whether its partition has any. */
    public static String whyNotEnlarged(String topic, boolean hasRecords) {
        String rule = "no partitions were added, because the keys of a compacted topic would move away from their"
                + " values, which no tombstone could then delete: topic=" + topic;
        return hasRecords
                ? rule + "; create a larger topic NEW, pause the producers, run 'tidemark consume " + topic
                        + " --json --timeout 10 | tidemark produce NEW --json', and switch producers and readers to"
                        + " it; see 'Add partitions' in docs/guide/compaction.md"
                : rule + "; the topic must be empty, and a partition's leader did not reply, so try again";
    }
}
