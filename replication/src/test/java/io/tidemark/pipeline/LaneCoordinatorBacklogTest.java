package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A coordinator whose replies wait for a follower. */
class LaneCoordinatorBacklogTest extends LaneFixture {
    private static final String GROUP = "billing";

    private long send(GroupRequest request) {
        long id = client.group(request);
        cluster.run();
        return id;
    }

    @Test
    void shouldRejectCommitsButTakeTheHeartbeatsOfBothProtocols() {
        List<Replica> isr = List.of(cluster.node(1).self(), cluster.node(2).self());
        cluster.publish(
                new PartitionId(new UUID(GroupsTopic.ID_HIGH, 1), GroupsTopic.partitionOf(GROUP)),
                PartitionState.initial(List.of(1, 2), isr, 2, Durability.REPLICATED, 1));
        cluster.advanceMs(1000);
        cluster.node(2).stop();
        var offset = new GroupOffset("topic", new UUID(7, 77), 0, 1, -1, "x".repeat(4000), GroupOffset.UNCHECKED);
        var commit = new GroupRequest.Commit(GROUP, GroupRequest.Membership.NONE, List.of(offset));
        long last = send(commit);
        assertFalse(client.isReplied(last));
        for (int i = 0; i < 1000 && !client.isReplied(last); i++) {
            // One connection would reach its own limit first.
            client = i % 20 == 0 ? connect(1) : client;
            last = send(commit);
        }
        assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, client.reply(last).code());

        long classic = send(new GroupRequest.Heartbeat(GROUP, new GroupRequest.Membership("m", "", 1)));
        var join = new GroupRequest.Join(GROUP, "m", "", "c", 10_000, 10_000, "consumer", List.of());
        long incremental = send(new GroupRequest.Reconcile(join, GroupRequest.Reconcile.JOIN, null));

        assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, client.reply(classic).code());
        assertFalse(client.isReplied(incremental), "a join waits for the follower, whereas a rejection does not");
    }
}
