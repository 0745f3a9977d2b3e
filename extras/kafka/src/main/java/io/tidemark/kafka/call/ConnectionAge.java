package io.tidemark.kafka.call;

import io.tidemark.kafka.broker.GroupsPartitions;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.wire.GroupsTopic;
import java.util.List;
import java.util.stream.IntStream;

/**
 * When a connection was accepted: its position among the listener's connections, and the leader epochs that the groups
 * topic had.
 */
public record ConnectionAge(long number, List<Integer> coordinatorEpochs) {
    public static ConnectionAge of(long number, ClusterImage image) {
        return new ConnectionAge(
                number,
                GroupsPartitions.topic(image).isEmpty()
                        ? List.of()
                        : IntStream.range(0, GroupsTopic.PARTITIONS)
                                .mapToObj(partition -> GroupsPartitions.leaderEpoch(image, partition))
                                .toList());
    }

    /** Returns whether the coordinator of the partition has begun its epoch after the connection was accepted. */
    public boolean predates(int groupsPartition, int leaderEpoch) {
        return leaderEpoch > (coordinatorEpochs.isEmpty() ? 0 : coordinatorEpochs.get(groupsPartition));
    }
}
