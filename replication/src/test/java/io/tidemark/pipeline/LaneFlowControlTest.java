package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Producer back pressure, the replication throttle and crossing fetches, in virtual time. */
class LaneFlowControlTest extends LaneFixture {
    private static final String VALUE = "v".repeat(930);
    private static final int BATCH_BYTES = 1000;
    private static final int FETCH_BATCHES = 4;
    /** Four fetches, the one in flight, and the batch that fills the window. */
    private static final int LAG_MAX = 5 * FETCH_BATCHES + 1;

    @Override
    LaneNode.Settings settings() {
        FetchConfig usual = FetchConfig.defaults();
        FetchConfig small = new FetchConfig(
                usual.maxWaitMs(),
                FETCH_BATCHES * BATCH_BYTES,
                usual.connectTimeoutNs(),
                usual.replyTimeoutNs(),
                usual.backOffMinNs(),
                usual.backOffMaxNs(),
                usual.partitionBackOffNs());
        return new LaneNode.Settings(LaneLimits.defaults(), small, false);
    }

    /** A frozen follower seems distant, and would otherwise request more. */
    @BeforeEach
    void fixFetchSize() {
        cluster.network.replyBytesMax = FETCH_BATCHES * BATCH_BYTES;
    }

    private void produce(PartitionId pid, int acks, int count) {
        for (int i = 0; i < count; i++) {
            client.produce(pid, -1, acks, VALUE);
        }
        cluster.run();
    }

    private long end(int broker, PartitionId pid) {
        return cluster.node(broker).log(pid).logEndOffset();
    }

    private void freeze(int broker, boolean frozen) {
        cluster.node(broker).transport().frozen = frozen;
    }

    /** Lets a frozen follower fetch once, and 100 ms pass. */
    private void fetchOnce(int broker) {
        freeze(broker, false);
        cluster.node(broker).step();
        freeze(broker, true);
        cluster.advanceMs(100);
    }

    private void throttle(long bytesPerSecond) {
        cluster.node(1).throttle.override(OptionalLong.of(bytesPerSecond));
    }

    @Test
    void shouldKeepASlowFollowerInTheIsr() {
        PartitionId pid = three();
        freeze(3, true);
        produce(pid, LEADER, 600);
        produce(pid, NONE, 600);
        for (int round = 0; round < 400; round++) {
            fetchOnce(3);
            assertTrue(end(1, pid) - end(3, pid) <= LAG_MAX, "round=" + round);
            assertEquals(3, cluster.state(pid).isr().size());
        }
        assertEquals(1200, end(3, pid));
    }

    @Test
    void shouldLetProducersRunFurtherAheadOfADistantFollower() {
        cluster.network.replyBytesMax = Integer.MAX_VALUE;
        PartitionId pid = three();
        freeze(3, true);
        produce(pid, LEADER, 1200);
        long lagMax = 0;
        for (int round = 0; round < 200; round++) {
            fetchOnce(3);
            lagMax = Math.max(lagMax, end(1, pid) - end(3, pid));
            assertEquals(3, cluster.state(pid).isr().size());
        }
        assertTrue(lagMax > LAG_MAX && lagMax <= 8 * LAG_MAX, "lagMax=" + lagMax);
        assertEquals(1200, end(3, pid));
    }

    @Test
    void shouldAcknowledgeAcksAllDuringAFlood() {
        PartitionId pid = three();
        freeze(3, true);
        produce(pid, NONE, 500);
        LaneClient other = connect(1);
        long id = other.produce(pid, -1, ALL, "urgent");
        for (int round = 0; round < 7; round++) {
            fetchOnce(3);
        }
        assertEquals(ErrorCode.NONE, other.reply(id).code());
    }

    @Test
    void shouldPauseOnlyOnceForAFrozenFollower() {
        PartitionId second = cluster.create(1, 2, 1, 2, 3);
        PartitionId pid = three();
        freeze(3, true);
        produce(pid, LEADER, 100);
        assertTrue(end(1, pid) <= LAG_MAX);
        cluster.advanceMs(1000);
        produce(second, LEADER, 100);
        assertEquals(200, client.replies.size());
    }

    @Test
    void shouldResumeAtOnceWhenTheFollowerDisconnects() {
        PartitionId pid = three();
        freeze(3, true);
        produce(pid, LEADER, 100);
        cluster.node(3).stop();
        cluster.run();
        assertEquals(100, client.replies.size());
    }

    @Test
    void shouldResumeAtOnceWhenLeadershipMoves() {
        PartitionId pid = three();
        freeze(3, true);
        produce(pid, LEADER, 100);
        cluster.elect(pid, 2, 1, 2);
        assertEquals(100, client.replies.size());
    }

    @Test
    void shouldLetAFollowerRejoinDuringAFlood() {
        PartitionId pid = three();
        leaveBehind(100, pid);
        freeze(2, false);
        while (end(3, pid) < 50 && cluster.nowNs < 10 * LaneCluster.LAG_NS) {
            fetchOnce(3);
        }
        produce(pid, NONE, 1000);
        for (int round = 0; round < 60; round++) {
            fetchOnce(3);
        }
        assertEquals(3, cluster.state(pid).isr().size());
        assertTrue(end(1, pid) < 1100, "the producer is still sending");
    }

    /** Freezes both followers, appends, and starts an epoch without them in the ISR. */
    private void leaveBehind(int count, PartitionId... pids) {
        freeze(2, true);
        freeze(3, true);
        for (PartitionId pid : pids) {
            produce(pid, LEADER, count);
            cluster.advanceMs(2000);
            cluster.elect(pid, 1, 1);
        }
    }

    /** Turns both followers into the targets of a reassignment. */
    private void addAgain(PartitionId pid) {
        PartitionState state = cluster.state(pid);
        cluster.publish(pid, state.withReplicas(List.of(1), List.of(1, 2, 3), state.leader()));
        cluster.run();
    }

    @Test
    void shouldShareTheThrottleAmongFollowersAndPartitions() {
        PartitionId second = cluster.create(1, 2, 1, 2, 3);
        PartitionId first = three();
        leaveBehind(200, first, second);
        addAgain(first);
        addAgain(second);
        throttle(20 * BATCH_BYTES);
        freeze(2, false);
        freeze(3, false);
        cluster.advanceMs(10_000);
        for (long copied : List.of(end(2, first), end(3, first), end(2, second), end(3, second))) {
            assertEquals(50, (double) copied, 6);
        }
    }

    @Test
    void shouldThrottleOnlyAddedReplicasAndApplyANewRate() {
        PartitionId inSync = cluster.create(1, 2, 1, 2, 3);
        PartitionId behind = three();
        PartitionId rejoining = cluster.create(2, 2, 1, 2, 3);
        leaveBehind(100, behind, rejoining);
        addAgain(behind);
        throttle(1);
        freeze(2, false);
        freeze(3, false);
        cluster.advanceMs(1000);
        produce(behind, LEADER, 100);
        produce(inSync, ALL, 100);
        assertEquals(400, client.replies.size());
        assertEquals(3, cluster.state(rejoining).isr().size());
        assertEquals(100, end(3, inSync));
        assertTrue(end(3, behind) <= FETCH_BATCHES + 1);

        cluster.node(1).throttle.override(OptionalLong.empty());
        cluster.advanceMs(500);
        assertEquals(200, end(3, behind));
        assertEquals(3, cluster.state(behind).isr().size());
    }

    // An ISR shrink makes a follower repeat its fetch, which crosses the reply. The leader sends the batch twice.
    @Test
    void shouldIgnoreTheSecondCopyOfAFetchReply() {
        PartitionId pid = three();
        freeze(2, true);
        freeze(3, true);
        produce(pid, LEADER, 1);
        PartitionState state = cluster.state(pid);
        cluster.node(2).apply(pid, state.withIsr(state.isr().subList(0, 2), List.of()));
        cluster.run();
        cluster.network.framesPerRead = 1;
        freeze(2, false);
        cluster.run();
        assertEquals(1, end(2, pid));
        cluster.node(2)
                .agent()
                .lane()
                .partitions()
                .forEach(partition -> assertEquals(0, partition.faults.corruptReplies()));
    }
}
