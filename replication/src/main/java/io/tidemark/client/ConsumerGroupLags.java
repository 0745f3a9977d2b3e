package io.tidemark.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far each consumer group is behind.
 *
 * @param groups sorted by id
 * @param isComplete false if groups may be missing, because a coordinator did not reply
 */
public record ConsumerGroupLags(List<Group> groups, boolean isComplete) {
    /**
     * One group, in the topics that it subscribes to or has offsets for, and that the caller may see. In a partition
     * without a committed offset, it is behind by the whole log.
     *
     * @param groupId the group id
     * @param state as in {@link ConsumerGroupDescription}
     * @param members the number of members
     * @param lag the offsets between its positions and the partitions' last records, in total; null if a partition's
     *     leader did not reply
     * @param oldestUnread the earliest timestamp of the first unread record of each partition; null if there is no lag,
     *     or if any of them is {@linkplain Admin#topicUsage unknown}
     */
    public record Group(
            String groupId,
            String state,
            int members,
            @Nullable Long lag,
            @Nullable Instant oldestUnread) {}
}
