package io.tidemark.wire;

import java.util.UUID;

/**
 * A group's position in a partition. The topic id identifies the topic, so a reader must ignore an offset whose id is
 * not the current one for that name.
 *
 * @param offset the next offset to read
 * @param leaderEpoch the epoch of the last batch read, or -1
 */
public record GroupOffset(String topic, UUID topicId, int partition, long offset, int leaderEpoch, String metadata) {
    public static final int METADATA_LENGTH_MAX = 4096;

    /** KafkaJS resets a group by committing -1 or -2. Other readers treat a negative offset as no offset. */
    public static final long OFFSET_MIN = -2;

    /** Replaces the offsets of a topic that the caller may not see, so that a consumer does not reset its position. */
    public static GroupOffset hidden(UUID topicId) {
        return new GroupOffset("", topicId, -1, -1, -1, "");
    }
}
