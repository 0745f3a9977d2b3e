package io.tidemark.wire;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jetbrains.annotations.ApiStatus;

/**
 * A group's position in a partition. The topic id identifies the topic, so a reader must ignore an offset whose id is
 * not the current one for that name.
 *
 * @param offset the next offset to read
 * @param leaderEpoch the epoch of the last batch read, or -1
 * @param safeBelow the reader needs no tombstone below this offset; {@link #UNCHECKED} if it starts at the offset
 */
@ApiStatus.Internal
public record GroupOffset(
        String topic, UUID topicId, int partition, long offset, int leaderEpoch, String metadata, long safeBelow) {
    /** The {@code safeBelow} of a reset, and of a commit by a client that does not check for missed tombstones. */
    public static final long UNCHECKED = -1;

    /** The limit on {@link #metadataBytes}. A backup cannot store a longer text. */
    public static final int METADATA_BYTES_MAX = 65_535;

    /** KafkaJS resets a group by committing -1 or -2. Other readers treat a negative offset as no offset. */
    public static final long OFFSET_MIN = -2;

    /** Replaces an offset that an open transaction may change, in the reply to a request that asks for it. */
    public static final long UNSTABLE = -3;

    /** Maps every negative {@code safeBelow}, such as the null value of an earlier schema, to {@link #UNCHECKED}. */
    public GroupOffset {
        safeBelow = Math.max(UNCHECKED, safeBelow);
    }

    public GroupOffset(String topic, UUID topicId, int partition, long offset, int leaderEpoch, String metadata) {
        this(topic, topicId, partition, offset, leaderEpoch, metadata, UNCHECKED);
    }

    /** Returns the length of a text in modified UTF-8, in which a backup stores it. Its UTF-8 is never longer. */
    public static long metadataBytes(String metadata) {
        long bytes = 0;
        for (int i = 0; i < metadata.length(); i++) {
            char c = metadata.charAt(i);
            bytes += c > 0x7ff ? 3 : c > 0x7f || c == 0 ? 2 : 1;
        }
        return bytes;
    }

    /** Names a partition without an offset, such as one of a transaction. */
    public static GroupOffset ofPartition(String topic, UUID topicId, int partition) {
        return new GroupOffset(topic, topicId, partition, -1, -1, "");
    }

    /** Says under an invented id that the group waits for a topic which does not exist yet. */
    public static GroupOffset ofMissingTopic(String topic) {
        return ofPartition(topic, UUID.nameUUIDFromBytes(topic.getBytes(StandardCharsets.UTF_8)), 0);
    }

    /** Returns whether this comes from {@link #ofMissingTopic}. */
    public boolean isMissingTopic() {
        return offset < 0 && topicId.equals(ofMissingTopic(topic).topicId);
    }

    /** Returns whether this says only that the group has subscribed to an existing topic. */
    public boolean isSubscription() {
        return offset == -1 && partition == 0 && !isMissingTopic();
    }

    /** Replaces the offsets of a topic that the caller may not see, so that a consumer does not reset its position. */
    public static GroupOffset hidden(UUID topicId) {
        return new GroupOffset("", topicId, -1, -1, -1, "");
    }
}
