package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** An exception in a coordinator stops neither its lane nor, for more than a second, its groups. */
class LaneCoordinatorFailureTest extends LaneFixture {
    private static final String GROUP = "billing";

    private ErrorCode commit(long offset) {
        GroupOffset committed = new GroupOffset("topic", new UUID(7, 77), 0, offset, -1, "", GroupOffset.UNCHECKED);
        long id = client.group(new GroupRequest.Commit(GROUP, GroupRequest.Membership.NONE, List.of(committed)));
        cluster.run();
        return client.reply(id).code();
    }

    @Test
    void shouldLoadTheGroupsAgainAndKeepServingOtherPartitions() {
        PartitionId data = three();
        LaneNode node = cluster.node(1);
        cluster.publish(
                new PartitionId(new UUID(GroupsTopic.ID_HIGH, 1), GroupsTopic.partitionOf(GROUP)),
                PartitionState.initial(List.of(1), List.of(node.self()), 1, Durability.REPLICATED, 1));
        cluster.advanceMs(100);
        assertEquals(ErrorCode.NONE, commit(1));
        RuntimeException bug = new IllegalStateException("injected");
        node.wallClock = () -> {
            node.wallClock = () -> 0;
            throw bug;
        };

        assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, commit(2));

        assertNull(node.conductor.laneFailure);
        assertSame(bug, LaneView.serviceFailure(node.agent()));
        long produced = client.produce(data, 0, ALL, "a");
        cluster.advanceMs(1100);
        assertEquals(ErrorCode.NONE, client.reply(produced).code());
        long fetched = client.group(new GroupRequest.FetchOffsets(GROUP));
        cluster.run();
        assertEquals(List.of(1L), client.reply(fetched).offsets());
        assertEquals(ErrorCode.NONE, commit(3));
    }
}
