package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.metadata.image.Tombstone;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Answers DESCRIBE_LOSSES. A topic that was deleted and one that a snapshot of the disk never had are both missing, and
 * only the first may leave a backup.
 */
final class LossReplies {
    private LossReplies() {}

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
            return new AdminReply(ErrorCode.NONE, topicId, lossesOf(topic, view), "");
        }
        // Later deletions may have displaced the topic's tombstone.
        boolean mayBeDeleted = view.isDeleted(topicId) || view.deleted().size() >= Tombstone.KEPT_MAX;
        return AdminReply.of(ErrorCode.NONE, mayBeDeleted ? AdminSettings.DELETED : "");
    }

    private static List<AdminReply.Result> lossesOf(TopicState topic, ClusterView view) {
        List<AdminReply.Result> results = new ArrayList<>();
        for (int number = 0; number < topic.partitions(); number++) {
            StoredPartition stored = view.partition(new PartitionId(topic.topicId(), number));
            int epoch = stored == null ? -1 : stored.state().loss().leaderEpoch();
            results.add(new AdminReply.Result(topic.name(), number, ErrorCode.NONE, Integer.toString(epoch)));
        }
        return results;
    }
}
