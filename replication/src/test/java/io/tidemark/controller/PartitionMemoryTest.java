package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.StateVersion;
import io.tidemark.wire.Schema;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 has memory for two topics with ten replicas. Broker 2 states no limit. */
class PartitionMemoryTest {
    private static final int PER_REPLICA = PartitionMemory.PARTITION_BYTES + PartitionMemory.REPLICA_BYTES;
    private static final long LIMIT = 2 * PartitionMemory.TOPIC_BYTES + 10 * PER_REPLICA;

    private final RecordedControl out = new RecordedControl();
    private final ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);
    private long requestId;

    @BeforeEach
    void start() {
        BrokerRegistration limited = new BrokerRegistration(
                1,
                1,
                1,
                1,
                "h",
                1,
                1,
                "",
                "s",
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                LIMIT,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
        core.start(ClusterImage.empty("c").toBuilder()
                .brokers(Map.of(1, limited, 2, Fixtures.broker(2, 1, 1)))
                .build());
    }

    private static CreateTopic topic(String name, int partitions, int broker) {
        return new CreateTopic(
                name,
                partitions,
                1,
                1,
                Durability.REPLICATED,
                Placement.SPREAD,
                Collections.nCopies(partitions, List.of(broker)),
                TopicConfig.DEFAULT);
    }

    private static PartitionChanges move(String topic, int partition, int broker) {
        return new PartitionChanges(
                PartitionChanges.Kind.REASSIGN,
                List.of(new PartitionChanges.Target(topic, partition, List.of(broker))));
    }

    private void assertBegins(ControllerRequest request) {
        core.admin(++requestId, request);
        assertFalse(
                out.replies.containsKey(requestId), () -> out.reply(requestId).toString());
    }

    private void create(CreateTopic request) {
        assertBegins(request);
        core.onTopicStored(
                requestId,
                out.creations.get(out.creations.size() - 1).states().stream()
                        .map(state -> new VersionedState(state, new StateVersion(1, 1, 1)))
                        .toList());
    }

    private void assertRejected(ControllerRequest request) {
        core.admin(++requestId, request);
        String message = assertInstanceOf(AdminResult.Rejected.class, out.reply(requestId))
                .message();
        assertTrue(message.contains("broker=1") && message.contains("limitBytes=" + LIMIT), message);
        assertTrue(message.contains("memory.bytes"), message);
    }

    @Test
    void shouldCountTopicsThatAreStillBeingStored() {
        assertBegins(topic("a", 6, 1));
        assertRejected(topic("b", 5, 1));
        assertBegins(topic("b", 4, 1));
        assertEquals(2, out.creations.size());
    }

    @Test
    void shouldRejectAddedPartitionsUntilATopicIsDeleted() {
        create(topic("a", 6, 1));
        create(topic("b", 4, 1));
        AddPartitions more = new AddPartitions("a", 7, Placement.SPREAD, List.of(List.of(1)));
        assertRejected(more);

        assertBegins(new DeleteTopic("b", Optional.empty()));
        core.onTopicDeleted(requestId);

        assertBegins(more);
    }

    @Test
    void shouldCountTheMetadataOfPartitionsOnOtherBrokers() {
        int partitions = (int) ((LIMIT - PartitionMemory.TOPIC_BYTES) / PartitionMemory.PARTITION_BYTES);
        assertRejected(topic("a", partitions + 1, 2));
        assertBegins(topic("a", partitions, 2));
    }

    @Test
    void shouldMoveReplicasOffAFullBrokerButNotOntoIt() {
        create(topic("a", 9, 1));
        create(topic("b", 2, 2));

        assertRejected(move("b", 0, 1));
        assertRejected(move("b", PartitionChanges.ALL_PARTITIONS, 1));
        assertBegins(move("a", 0, 2));
    }

    @Test
    void shouldAlwaysCreateTheGroupsTopic() {
        create(topic("a", 10, 1));
        assertBegins(new CreateGroupsTopic(1));
    }
}
