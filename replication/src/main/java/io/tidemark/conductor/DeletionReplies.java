package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.metadata.image.Tombstone;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Answers DESCRIBE_DELETION. A topic that was deleted and one that a snapshot of the disk never had are both missing,
 * and only the first may leave a backup.
 */
final class DeletionReplies {
    private DeletionReplies() {}

    static AdminReply of(AdminCommand command, ClusterView view) {
        if (!view.areTopicsKnown()) {
            return AdminReply.of(ErrorCode.BACK_PRESSURE, "the broker has not read the topics yet");
        }
        String text = command.settings().get(AdminSettings.TOPIC_ID);
        if (text == null) {
            return AdminReply.of(ErrorCode.NONE, view.deleted().isEmpty() ? "" : AdminSettings.DELETED);
        }
        UUID topicId;
        try {
            topicId = UUID.fromString(text);
        } catch (IllegalArgumentException notAnId) {
            return AdminReply.of(ErrorCode.INVALID_REQUEST, "a topic id must be a UUID: topic=" + command.topic());
        }
        TopicState topic = view.topic(topicId);
        // The caller's rights were checked for the name.
        if (topic != null && topic.name().equals(command.topic())) {
            List<AdminReply.Result> partitions = IntStream.range(0, topic.partitions())
                    .mapToObj(number -> new AdminReply.Result(topic.name(), number, ErrorCode.NONE, ""))
                    .toList();
            return new AdminReply(ErrorCode.NONE, topicId, partitions, "");
        }
        // Later deletions may have displaced the topic's tombstone.
        boolean mayBeDeleted = view.isDeleted(topicId) || view.deleted().size() >= Tombstone.KEPT_MAX;
        return AdminReply.of(ErrorCode.NONE, mayBeDeleted ? AdminSettings.DELETED : "");
    }
}
