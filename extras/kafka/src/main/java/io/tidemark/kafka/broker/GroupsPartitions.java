package io.tidemark.kafka.broker;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.GroupsTopic;
import java.util.Optional;

/** Finds the partitions of the groups topic in a cluster image. Their leaders are the coordinators. */
public final class GroupsPartitions {
    private GroupsPartitions() {}

    public static int leader(ClusterImage image, int partition) {
        return state(image, partition).map(state -> state.leader().broker()).orElse(-1);
    }

    public static int leaderEpoch(ClusterImage image, int partition) {
        return state(image, partition).map(PartitionState::leaderEpoch).orElse(0);
    }

    private static Optional<PartitionState> state(ClusterImage image, int partition) {
        return topic(image)
                .flatMap(topic -> image.partition(new PartitionId(topic.topicId(), partition)))
                .map(VersionedState::state);
    }

    public static Optional<TopicState> topic(ClusterImage image) {
        return image.topic(GroupsTopic.NAME)
                .filter(TopicState::isInternal)
                .or(() -> image.topics().stream().filter(TopicState::isInternal).findFirst());
    }
}
