package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.ErrorCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads of clients: nothing at or above the high watermark, and long polls that wake when it moves. */
class LaneConsumeTest extends LaneFixture {
    private PartitionId pid;

    @BeforeEach
    void create() {
        pid = three();
    }

    private LaneClient.Reply consume(LaneClient from, long offset) {
        long id = from.consume(pid, offset, 0);
        cluster.run();
        return from.reply(id);
    }

    private void holdFollowersBack() {
        cluster.node(2).transport().frozen = true;
        cluster.node(3).transport().frozen = true;
    }

    // CL-10: HW=2, LEO=4. Below the HW data; from the HW to the end "not yet"; outside out of range, with the bounds.
    @Test
    void shouldReplyToEachOffsetAroundTheHighWatermark() {
        client.produce(pid, 0, ALL, "a");
        client.produce(pid, 0, ALL, "b");
        cluster.run();
        holdFollowersBack();
        client.produce(pid, 0, LEADER, "c");
        client.produce(pid, 0, LEADER, "d");
        cluster.run();
        assertEquals(List.of("a", "b"), consume(client, 0).values());
        assertEquals(List.of("b"), consume(client, 1).values());
        for (long offset = 2; offset <= 4; offset++) {
            LaneClient.Reply reply = consume(client, offset);
            assertEquals(ErrorCode.NONE, reply.code(), "offset=" + offset);
            assertEquals(List.of(), reply.values(), "offset=" + offset);
        }
        for (long offset : new long[] {-1, 5, Long.MAX_VALUE, Long.MIN_VALUE}) {
            LaneClient.Reply reply = consume(client, offset);
            assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, reply.code(), "offset=" + offset);
            assertEquals(2, reply.highWatermark());
        }
    }

    @Test
    void shouldFindOnlyCommittedRecordsByTimeAndTheLogEndByEpoch() {
        holdFollowersBack();
        client.produce(pid, 0, LEADER, "a");
        long uncommitted = client.offsets(pid, 0, -1);
        long byEpoch = client.offsets(pid, -1, 0);
        long both = client.offsets(pid, 0, 0);
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(uncommitted).code());
        assertEquals(-1, client.found(uncommitted));
        assertEquals(1, client.found(byEpoch));
        assertEquals(ErrorCode.INVALID_REQUEST, client.reply(both).code());
    }

    // I-21.
    @Test
    void shouldServeReadersByTheLeaderOnly() {
        client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(ErrorCode.NOT_LEADER, consume(connect(2), 0).code());
        assertEquals(List.of("a"), consume(client, 0).values());
    }

    /** Reads with and without waiting, around both ends of a leader's log and its high watermark; offsets by reply. */
    private Map<Long, Long> askEverywhere(LaneClient reader, int leader, SplittableRandom random) {
        Log log = cluster.node(leader).log(pid);
        long start = log.logStartOffset();
        long end = log.logEndOffset();
        long committed = cluster.node(leader).gauge(pid).highWatermark();
        long between = random.nextLong(start, end + 1);
        Map<Long, Long> asked = new HashMap<>();
        for (long offset :
                new long[] {-1, start - 1, start, between, committed, committed + 1, end, end + 1, Long.MAX_VALUE}) {
            asked.put(reader.consume(pid, offset, random.nextInt(2) * 50), offset);
        }
        return asked;
    }

    /** The log of a leader grows, with or without a commit, loses its beginning, or its tail by an election. */
    private void move(LaneClient writer, int leader, int kind, SplittableRandom random) {
        Log log = cluster.node(leader).log(pid);
        if (kind == 0) {
            writer.produce(pid, -1, ALL, "committed");
        } else if (kind == 1) {
            long start = log.logStartOffset();
            long committed = cluster.node(leader).gauge(pid).highWatermark();
            assertTrue(log.deleteRecordsBefore(random.nextLong(start, committed + 1)) >= start);
        } else {
            cluster.nodes.forEach(node -> node.transport().frozen = node.id != leader);
            writer.produce(pid, -1, LEADER, "tail");
            writer.produce(pid, -1, LEADER, "tail");
            assertTrue(cluster.node(leader).step() > 0);
            if (kind == 3) {
                cluster.elect(pid, leader % 3 + 1, 1, 2, 3);
            }
        }
    }

    private static void assertFits(LaneClient.Reply reply, long offset, long end, boolean isDeposed) {
        String told = "offset=" + offset + ", logEnd=" + end + ", reply=" + reply;
        if (reply.code() == ErrorCode.OFFSET_OUT_OF_RANGE) {
            assertTrue(offset < reply.logStart() || offset > end, told);
        } else if (reply.code() == ErrorCode.NONE) {
            assertTrue(reply.logStart() <= offset, told);
            // Right after an election the high watermark is not told, but data below it is.
            boolean isBelow = reply.highWatermark() < 0 || reply.next() <= reply.highWatermark();
            assertTrue(
                    reply.values().isEmpty() ? offset >= reply.highWatermark() : reply.first() == offset && isBelow,
                    told);
        } else {
            assertTrue(isDeposed && reply.code() == ErrorCode.NOT_LEADER, told);
        }
    }

    // CL-10, KAFKA-7104: appends, deletions and truncations race with reads. Each reply is consistent: its data lies
    // between its log start and high watermark, and only offsets outside the log are out of range.
    @Test
    @Tag("slow")
    void shouldReplyConsistentlyWhileTheLogMovesAtBothEnds() {
        long seed = Long.getLong("tidemark.seed", 10);
        System.out.println("LaneConsumeTest seed=" + seed + "; replay with -Dtidemark.seed=" + seed);
        SplittableRandom random = new SplittableRandom(seed);
        LaneClient[] clients = {client, connect(2), connect(3)};
        for (int round = 0; round < 100; round++) {
            int leader = cluster.state(pid).leader().broker();
            LaneClient reader = clients[leader - 1];
            long end = cluster.node(leader).log(pid).logEndOffset();
            Map<Long, Long> asked = askEverywhere(reader, leader, random);
            if (random.nextBoolean()) {
                assertTrue(cluster.node(leader).step() > 0);
            }
            int kind = random.nextInt(4);
            move(reader, leader, kind, random);
            asked.putAll(askEverywhere(reader, leader, random));
            cluster.advanceMs(60);
            asked.forEach((id, offset) -> assertFits(reader.reply(id), offset, end, kind == 3));
            cluster.nodes.forEach(node -> node.transport().frozen = false);
            cluster.advanceMs(20);
        }
        assertTrue(cluster.node(1).log(pid).logStartOffset() > 0);
        assertTrue(cluster.node(1).counters.snapshot().getOrDefault("log.truncations", 0L) > 0);
    }

    // Batches commit whole, so every reply ends at or below its HW.
    @Test
    void shouldNeverShowABatchAboveTheHighWatermark() {
        for (int round = 0; round < 50; round++) {
            cluster.node(2).transport().frozen = round % 3 == 0;
            client.produce(pid, 0, LEADER, "x" + round, "y" + round);
            long id = client.consume(pid, 0, 0);
            cluster.run();
            LaneClient.Reply reply = client.reply(id);
            assertTrue(reply.next() <= reply.highWatermark(), "round=" + round + ", reply=" + reply);
            assertEquals(Math.max(0, reply.highWatermark()), reply.values().size());
        }
    }

    // A long poll completes as soon as the HW advances, or empty at its deadline.
    @Test
    void shouldWakeALongPollWhenTheHighWatermarkMoves() {
        long waiting = client.consume(pid, 0, 10_000);
        long brief = client.consume(pid, 0, 50);
        cluster.run();
        assertFalse(client.isReplied(waiting));
        cluster.advanceMs(100);
        assertEquals(List.of(), client.reply(brief).values());
        holdFollowersBack();
        client.produce(pid, 0, LEADER, "a");
        cluster.run();
        assertFalse(client.isReplied(waiting));
        cluster.node(2).transport().frozen = false;
        cluster.node(3).transport().frozen = false;
        cluster.run();
        assertEquals(List.of("a"), client.reply(waiting).values());
    }

    @Test
    void shouldReplyToParkedReadsWhenTheLeaderChanges() {
        long waiting = client.consume(pid, 0, 10_000);
        cluster.run();
        cluster.elect(pid, 2, 1, 2, 3);
        assertEquals(ErrorCode.NOT_LEADER, client.reply(waiting).code());
        assertEquals(ErrorCode.NOT_LEADER, consume(client, 0).code());
    }

    // RP-14: HW 1 at the new leader, whose log ends at 2: the end offset is "not available", never lower; no reset.
    @Test
    void shouldNotShowAnEndOffsetBelowTheStartOfTheEpoch() {
        client.produce(pid, 0, ALL, "a");
        cluster.run();
        cluster.advanceMs(600);
        client.produce(pid, 0, ALL, "b");
        cluster.run();
        long before = client.offsets(pid);
        cluster.run();
        assertEquals(2, client.reply(before).next());
        cluster.node(1).stop();
        cluster.publishBrokers();
        cluster.node(3).transport().frozen = true;
        cluster.elect(pid, 2, 2, 3);
        LaneClient next = connect(2);
        assertEquals(1, cluster.node(2).gauge(pid).highWatermark());
        long during = next.offsets(pid);
        cluster.run();
        assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, next.reply(during).code());
        LaneClient.Reply atEnd = consume(next, 2);
        assertEquals(ErrorCode.NONE, atEnd.code());
        assertEquals(List.of(), atEnd.values());
        cluster.node(3).transport().frozen = false;
        cluster.advanceMs(100);
        long after = next.offsets(pid);
        cluster.run();
        assertEquals(2, next.reply(after).next());
    }

    // R17a: the ISR lists three brokers, as a restored one does, but no follower has fetched from this leader.
    @Test
    void shouldEndNoPositionUntilMinIsrReplicasConfirmTheLog() {
        client.produce(pid, 0, ALL, "a");
        client.produce(pid, 0, ALL, "b");
        cluster.run();
        cluster.node(1).log(pid).deleteRecordsBefore(1);
        PartitionState restored = cluster.electing(pid, 1, 1, 2, 3);
        cluster.node(1).apply(pid, restored);
        cluster.run();

        assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, consume(client, 3).code());
        assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, consumeAfterEpoch0(3));
        assertEquals(ErrorCode.NONE, consumeAfterEpoch0(2));
        assertEquals(List.of("b"), consume(client, 1).values());
        assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, consume(client, 0).code());

        cluster.node(2).apply(pid, restored);
        cluster.advanceMs(100);
        assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, consume(client, 3).code());
        assertEquals(ErrorCode.RECORDS_LOST, consumeAfterEpoch0(3));
    }

    private ErrorCode consumeAfterEpoch0(long offset) {
        long id = client.consume(pid, offset, 0, 0);
        cluster.run();
        return client.reply(id).code();
    }

    // A follower rejects both reads and offsets requests.
    @Test
    void shouldServeClientsAtTheLeaderOnly() {
        LaneClient follower = connect(2);
        assertEquals(ErrorCode.NOT_LEADER, consume(follower, 0).code());
        long id = follower.offsets(pid);
        cluster.run();
        assertEquals(ErrorCode.NOT_LEADER, follower.reply(id).code());
        PartitionId unknown = new PartitionId(pid.topicId(), 8);
        long nowhere = client.consume(unknown, 0, 0);
        long offsets = client.offsets(unknown);
        cluster.run();
        assertEquals(ErrorCode.UNKNOWN_TOPIC, client.reply(nowhere).code());
        assertEquals(ErrorCode.UNKNOWN_TOPIC, client.reply(offsets).code());
    }

    @Test
    void shouldDropReadsOfAClosedConnection() {
        long waiting = client.consume(pid, 0, 10_000);
        cluster.run();
        assertFalse(client.isReplied(waiting));
        client.connection().close();
        cluster.run();
        LaneClient other = connect(1);
        other.produce(pid, 0, ALL, "a");
        long read = other.consume(pid, 0, 1000);
        cluster.run();
        assertEquals(List.of("a"), other.reply(read).values());
        Log log = cluster.node(1).log(pid);
        assertEquals(1, log.logEndOffset());
    }

    // I-17: the leader has different records at the same offsets, which only their epoch reveals.
    @Test
    void shouldTellReadersOfAnEpochThatTheLeaderMissed() {
        client.produce(pid, 0, ALL, "a");
        client.produce(pid, 0, ALL, "b");
        cluster.run();
        cluster.elect(pid, 1, 1, 2, 3);
        cluster.elect(pid, 2, 1, 2, 3);
        LaneClient next = connect(2);
        long missed = next.consume(pid, 2, 0, 1);
        long known = next.consume(pid, 2, 0, 0);
        long beyond = next.consume(pid, 3, 0, 0);
        cluster.run();
        assertEquals(ErrorCode.RECORDS_LOST, next.reply(missed).code());
        assertEquals(ErrorCode.NONE, next.reply(known).code());
        assertEquals(ErrorCode.RECORDS_LOST, next.reply(beyond).code());
    }
}
