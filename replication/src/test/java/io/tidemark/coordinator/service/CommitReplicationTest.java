package io.tidemark.coordinator.service;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CommitReplicationTest {
    private static final TopicState STRICT = new TopicState("strict", new UUID(1, 1), 1, 3, 3, Durability.FSYNCED);
    private static final TopicState PLAIN = new TopicState("plain", new UUID(1, 2), 1, 3, 3, Durability.REPLICATED);

    @Test
    void shouldDelayChangesToOffsetsUntilEnoughReplicasAreInSync() {
        for (GroupRequest request :
                List.of(commit(STRICT, 0), new GroupRequest.DeleteOffsets("g", offsets(STRICT, 0)))) {
            assertNotNull(CommitReplication.shortfall(request, state(Durability.FSYNCED, 2), image()));
            assertNull(CommitReplication.shortfall(request, state(Durability.FSYNCED, 3), image()));
        }
    }

    @Test
    void shouldRequireTheMinIsrOfTheCommittedTopicOnly() {
        assertNotNull(CommitReplication.shortfall(commit(STRICT, 0), state(Durability.FSYNCED, 2), image()));
        assertNull(CommitReplication.shortfall(commit(PLAIN, 0), state(Durability.REPLICATED, 2), image()));
    }

    @Test
    void shouldAcceptPartitionsThatDoNotExist() {
        assertNull(CommitReplication.shortfall(commit(STRICT, -1), state(Durability.FSYNCED, 2), image()));
        assertNull(CommitReplication.shortfall(commit(STRICT, 1), state(Durability.FSYNCED, 2), image()));
    }

    private static GroupRequest commit(TopicState topic, int partition) {
        return new GroupRequest.Commit("g", GroupRequest.Membership.NONE, offsets(topic, partition));
    }

    private static List<GroupOffset> offsets(TopicState topic, int partition) {
        return List.of(new GroupOffset(topic.name(), topic.topicId(), partition, 1, -1, ""));
    }

    private static PartitionState state(Durability durability, int inSync) {
        List<Integer> replicas = List.of(1, 2, 3);
        List<Replica> isr =
                replicas.stream().limit(inSync).map(id -> new Replica(id, 1)).toList();
        return PartitionState.initial(replicas, isr, 2, durability, 1);
    }

    private static ClusterImage image() {
        ClusterImage.Builder image = ClusterImage.empty("c").toBuilder();
        for (TopicState topic : List.of(STRICT, PLAIN)) {
            image.topic(topic)
                    .partition(
                            new PartitionId(topic.topicId(), 0),
                            new VersionedState(state(topic.durability(), 3), new StateVersion(1, 1, 1)));
        }
        return image.build();
    }
}
