package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** R22. {@link LaneCluster#run} does not advance the clock, so a reply after it has waited for no timer. */
class LaneBarrierTest extends LaneFixture {
    private static final int WAITING_MAX = 400;

    @Override
    LaneNode.Settings settings() {
        LaneLimits limits = new LaneLimits(
                LaneLimits.RING_SIZE,
                LaneLimits.RING_BATCH_MAX,
                LaneLimits.PENDING_PER_CONNECTION_MAX,
                LaneLimits.PENDING_MAX,
                WAITING_MAX);
        return new LaneNode.Settings(limits, FetchConfig.defaults(), true);
    }

    private long ask(LaneClient by, PartitionId pid) {
        long id = by.barrier(pid);
        cluster.run();
        return id;
    }

    private void commit(LaneClient by, PartitionId pid, String... values) {
        long id = by.produce(pid, -1, ALL, values);
        cluster.run();
        assertEquals(ErrorCode.NONE, by.reply(id).code());
    }

    private static void assertEnd(long expected, LaneClient by, long id) {
        assertEquals(ErrorCode.NONE, by.reply(id).code());
        assertEquals(expected, by.reply(id).next());
    }

    private void freeze(int broker, boolean frozen) {
        cluster.node(broker).transport().frozen = frozen;
    }

    @Test
    void shouldConfirmManyRequestsWithOneRoundTrip() {
        PartitionId pid = three();
        commit(client, pid, "a", "b");
        int[] replies = {0};
        cluster.network.intercept(sent -> {
            replies[0] += sent.templateId() == FetchReplyDecoder.TEMPLATE_ID ? 1 : 0;
            return sent;
        });
        long[] ids = LongStream.range(0, 100).map(i -> client.barrier(pid)).toArray();
        cluster.run();
        for (long id : ids) {
            assertEnd(2, client, id);
        }
        assertEquals(2, replies[0], "one fetch reply for each follower");
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldSpreadTheRoundsOfManyPartitionsOverReplies() {
        List<PartitionId> pids = IntStream.range(0, 260)
                .mapToObj(i -> cluster.create(i, 2, 1, 2))
                .toList();
        List<Long> ids = pids.stream().map(client::barrier).toList();
        cluster.run();
        ids.forEach(id -> assertEnd(0, client, id));
    }

    @Test
    void shouldRejectRequestsAtAFollowerAndForUnknownPartitions() {
        PartitionId pid = three();
        LaneClient atFollower = connect(2);
        assertEquals(
                ErrorCode.NOT_LEADER, atFollower.reply(ask(atFollower, pid)).code());
        assertEquals(
                ErrorCode.UNKNOWN_TOPIC,
                client.reply(ask(client, new PartitionId(pid.topicId(), 9))).code());
    }

    @Test
    void shouldNotReplyAsAReplacedLeaderWithAValidLease() {
        PartitionId pid = three();
        assertEnd(0, client, ask(client, pid));
        PartitionState next = cluster.electing(pid, 2, 2, 3);
        cluster.node(2).apply(pid, next);
        cluster.node(3).apply(pid, next);
        cluster.advanceMs(200);
        commit(connect(2), pid, "a");

        long expired = ask(client, pid);
        cluster.advanceMs(1600);
        assertEquals(ErrorCode.REQUEST_TIMED_OUT, client.reply(expired).code());
        long redirected = ask(client, pid);
        cluster.node(1).apply(pid, next);
        cluster.run();
        assertEquals(ErrorCode.NOT_LEADER, client.reply(redirected).code());
    }

    // The first request's round is on its way back when the second request arrives.
    @Test
    void shouldNotCountAConfirmationOfAnEarlierRound() {
        PartitionId pid = three();
        freeze(2, true);
        freeze(3, true);
        long first = ask(client, pid);
        freeze(1, true);
        long second = ask(client, pid);
        freeze(2, false);
        freeze(3, false);
        cluster.run();
        freeze(3, true);
        freeze(1, false);
        cluster.run();
        assertEnd(0, client, first);
        assertFalse(client.isReplied(second));
        freeze(3, false);
        cluster.run();
        assertEnd(0, client, second);
    }

    @Test
    void shouldCoverWhatThePreviousLeaderCommitted() {
        PartitionId pid = cluster.create(0, 2, Durability.FSYNCED, 1, 2, 3);
        LaneClient next = connect(2);
        commit(client, pid, "a", "b");
        assertEquals(0, cluster.node(2).gauge(pid).highWatermark());
        freeze(3, true);
        cluster.elect(pid, 2, 2, 3);
        long id = ask(next, pid);
        assertFalse(next.isReplied(id));
        freeze(3, false);
        cluster.advanceMs(200);
        assertEnd(2, next, id);
    }

    @Test
    void shouldNotWaitForAnFsyncOrCoverUncommittedRecords() {
        PartitionId pid = cluster.create(0, 2, Durability.FSYNCED, 1, 2, 3);
        commit(client, pid, "a");
        cluster.nodes.forEach(node -> node.syncs = false);
        long pending = client.produce(pid, 0, ALL, "b");
        cluster.run();
        assertEnd(1, client, ask(client, pid));
        assertFalse(client.isReplied(pending));
    }

    @Test
    void shouldWaitForBothSetsWhileTheIsrChanges() {
        PartitionId pid = three();
        cluster.commitProposals = false;
        cluster.elect(pid, 1, 1, 2);
        cluster.advanceMs(200);
        assertFalse(cluster.node(1).conductor.proposals.isEmpty(), "broker 3 is joining");
        freeze(3, true);
        long id = ask(client, pid);
        assertFalse(client.isReplied(id));
        freeze(3, false);
        cluster.run();
        assertEnd(0, client, id);
    }

    @Test
    void shouldStopWaitingForAFollowerThatLeavesTheIsr() {
        PartitionId pid = three();
        freeze(3, true);
        long id = ask(client, pid);
        assertFalse(client.isReplied(id));
        cluster.node(3).stop();
        cluster.publishBrokers();
        cluster.run();
        assertEnd(0, client, id);

        cluster.node(2).stop();
        cluster.publishBrokers();
        cluster.run();
        assertEquals(
                ErrorCode.NOT_ENOUGH_REPLICAS, client.reply(ask(client, pid)).code());
    }

    @Test
    void shouldRemoveASilentFollowerOfAnIdlePartitionUntilItReturns() {
        PartitionId pid = three();
        freeze(3, true);
        long expired = ask(client, pid);
        cluster.advanceMs(2000);
        assertEquals(ErrorCode.REQUEST_TIMED_OUT, client.reply(expired).code());
        freeze(3, false);
        cluster.advanceMs(LaneCluster.LAG_NS / 1_000_000);
        assertEquals(0, cluster.state(pid).partitionEpoch(), "a short pause changes nothing");

        freeze(3, true);
        ask(client, pid);
        cluster.advanceMs(LaneCluster.LAG_NS / 1_000_000 + 2000);
        assertEquals(1, cluster.state(pid).partitionEpoch(), "it leaves once and stays out");
        assertEnd(0, client, ask(client, pid));
        freeze(3, false);
        cluster.advanceMs(2000);
        assertEquals(3, cluster.state(pid).isr().size());
    }

    @Test
    void shouldRepeatARoundThatWasLostWithItsConnection() {
        PartitionId pid = three();
        cluster.network.intercept(sent -> sent.templateId() == FetchReplyDecoder.TEMPLATE_ID ? null : sent);
        long id = ask(client, pid);
        cluster.network.intercept(sent -> sent);
        cluster.network.cut(cluster.node(2).transport(), cluster.node(1).transport());
        cluster.network.cut(cluster.node(3).transport(), cluster.node(1).transport());
        cluster.advanceMs(500);
        assertEnd(0, client, id);
    }

    // These lanes continue with acks ALL during a coordination outage.
    @Test
    void shouldNeedALeaseOnlyAsTheSoleMember() {
        PartitionId replicated = three();
        PartitionId alone = cluster.create(1, 1, 1);
        commit(client, alone, "a");
        assertEnd(1, client, ask(client, alone));
        cluster.node(1).leaseValid = false;
        assertEquals(
                ErrorCode.COORDINATION_LOST, client.reply(ask(client, alone)).code());
        assertEnd(0, client, ask(client, replicated));
    }

    @Test
    void shouldBoundTheWaitingRequests() {
        PartitionId pid = three();
        freeze(3, true);
        long[] ids =
                LongStream.range(0, WAITING_MAX).map(i -> client.barrier(pid)).toArray();
        assertEquals(ErrorCode.BACK_PRESSURE, client.reply(ask(client, pid)).code());
        assertTrue(LongStream.of(ids).noneMatch(client::isReplied));
        client.connection().close();
        cluster.advanceMs(1600);
        freeze(3, false);
        LaneClient other = connect(1);
        assertEnd(0, other, ask(other, pid));
    }
}
