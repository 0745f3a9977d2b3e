package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** K-06: lanes configured to continue during a coordination outage. */
class LaneLeaseTest extends LaneFixture {
    private static final long PAST_LAG_MS = 2 * LaneCluster.LAG_NS / 1_000_000;

    @Override
    LaneNode.Settings settings() {
        return new LaneNode.Settings(LaneLimits.defaults(), FetchConfig.defaults(), true);
    }

    private void leases(boolean areValid) {
        for (LaneNode node : cluster.nodes) {
            node.leaseValid = areValid;
        }
    }

    private ErrorCode produce(PartitionId pid, int acks) {
        long id = client.produce(pid, -1, acks, "v");
        cluster.run();
        return client.reply(id).code();
    }

    // R=3, minIsr=2, no sessions: acks ALL and reads continue. Weaker acks are rejected.
    @Test
    void shouldContinueWithAcksAllOnly() {
        PartitionId pid = three();
        leases(false);
        assertEquals(ErrorCode.NONE, produce(pid, ALL));
        assertEquals(ErrorCode.COORDINATION_LOST, produce(pid, LEADER));
        long none = client.produce(pid, 0, NONE, "n");
        long read = client.consume(pid, 0, 0);
        long offsets = client.offsets(pid);
        cluster.run();
        assertFalse(client.isReplied(none) && client.reply(none).code() == ErrorCode.NONE);
        assertEquals(List.of("v"), client.reply(read).values());
        assertEquals(ErrorCode.NONE, client.reply(offsets).code());
        assertEquals(1, cluster.node(2).log(pid).logEndOffset());
    }

    // The silent member may be the next leader, and may have reported a higher end.
    @Test
    void shouldReportNoOffsetsThatAMemberHasNotConfirmed() {
        PartitionId pid = three();
        leases(false);
        cluster.node(3).transport().frozen = true;
        long offsets = client.offsets(pid);
        cluster.advanceMs(2000);
        assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, client.reply(offsets).code());
    }

    // With minIsr=1 and no follower, nothing could fence a stale leader.
    @Test
    void shouldStopWhereTheLeaderIsAloneInTheIsr() {
        PartitionId alone = cluster.create(1, 1, 1);
        PartitionId shrunk = cluster.create(2, 1, 1, 2, 3);
        cluster.network.cut(cluster.node(2).transport(), cluster.node(1).transport());
        cluster.network.cut(cluster.node(3).transport(), cluster.node(1).transport());
        cluster.elect(shrunk, 1, 1);
        leases(false);
        assertEquals(ErrorCode.COORDINATION_LOST, produce(alone, ALL));
        assertEquals(ErrorCode.COORDINATION_LOST, produce(shrunk, ALL));
        assertEquals(0, cluster.node(1).log(alone).logEndOffset());
        leases(true);
        assertEquals(ErrorCode.NONE, produce(alone, ALL));
    }

    // A member that fails during the outage blocks commits until the ISR can be written again.
    @Test
    void shouldLeaveTheIsrAsItIs() {
        PartitionId pid = three();
        leases(false);
        cluster.node(3).transport().frozen = true;
        long waiting = client.produce(pid, 0, ALL, 10 * (int) PAST_LAG_MS, client.batch(-1, -1, -1, "a"));
        cluster.advanceMs(PAST_LAG_MS);
        assertFalse(client.isReplied(waiting));
        assertEquals(3, cluster.state(pid).isr().size());
        leases(true);
        cluster.advanceMs(1000);
        assertEquals(2, cluster.state(pid).isr().size());
        assertTrue(client.isReplied(waiting));
        assertEquals(ErrorCode.NONE, client.reply(waiting).code());
    }

    // K-01: the broker has a new incarnation, but its lane has not been fenced yet.
    @Test
    void shouldAcknowledgeNothingByARoleOfAnEarlierIncarnation() {
        PartitionId pid = cluster.create(1, 1, 1);
        assertEquals(ErrorCode.NONE, produce(pid, LEADER));
        cluster.node(1).leasedIncarnation = cluster.node(1).incarnation + 1;
        assertEquals(ErrorCode.COORDINATION_LOST, produce(pid, LEADER));
        assertEquals(ErrorCode.COORDINATION_LOST, produce(pid, ALL));
        assertEquals(1, cluster.node(1).log(pid).logEndOffset());
    }
}
