package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.event.IsrOutcome;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** R18. Each test changes a log without its lane's knowledge, as a bug would. */
class LaneInvariantsTest extends LaneFixture {
    private PartitionId pid;
    private PartitionId other;

    @BeforeEach
    void commitTwoRecords() {
        other = cluster.create(1, 2, 1, 2, 3);
        pid = three();
        produce(pid, ALL);
        produce(pid, ALL);
    }

    @Test
    void shouldNotReuseTheOffsetOfACommittedRecord() {
        cluster.node(1).log(pid).truncateTo(1);

        assertEquals(ErrorCode.STORAGE_ERROR, produce(pid, LEADER));

        assertStopped(1, "highWatermark=2, logStartOffset=0, logEndOffset=1", 1);
    }

    @Test
    void shouldStopAFollowerThatLacksCommittedRecords() {
        cluster.node(2).log(pid).truncateTo(1);

        assertEquals(ErrorCode.NONE, produce(pid, ALL));

        assertStopped(2, "highWatermark=2, logStartOffset=0, logEndOffset=1", 1);
    }

    @Test
    void shouldNotLeadWithoutCommittedRecords() {
        cluster.node(2).log(pid).truncateTo(1);

        cluster.elect(pid, 2, 1, 2, 3);

        assertStopped(2, "highWatermark=2, logStartOffset=0, logEndOffset=1", 1);
    }

    @Test
    void shouldNotCommitRecordsByDeletingThem() {
        cluster.node(1).log(pid).truncateFullyAndStartAt(5);

        assertEquals(ErrorCode.STORAGE_ERROR, produce(pid, LEADER));

        assertStopped(1, "highWatermark=2, logStartOffset=5", 5);
    }

    @Test
    void shouldNotLeadInAnEpochBelowThatOfTheLog() {
        cluster.node(2).log(pid).replica().startEpoch(7);

        cluster.elect(pid, 2, 1, 2, 3);

        assertStopped(2, "leaderEpoch=1, logEpoch=7", 2);
    }

    @Test
    void shouldNotCommitWithoutAJoinerThatIsInARejectedState() {
        cluster.commitProposals = false;
        cluster.elect(pid, 1, 1, 2);
        cluster.advanceMs(200);
        PartitionState join = cluster.node(1).conductor.proposals.removeFirst().proposed();
        cluster.node(3).stop();
        long id = client.produce(pid, -1, ALL, "not on broker 3");
        cluster.run();
        assertFalse(client.isReplied(id));
        cluster.node(1).log(pid).replica().startEpoch(7);

        // The join was stored, and the controller then began an epoch that this log may not lead.
        PartitionState stored = join.withLeader(join.leader(), join.isr(), List.of());
        cluster.node(1).proxy().isrResult(pid, join, IsrOutcome.CONFLICT, stored);
        cluster.run();

        assertNotEquals(ErrorCode.NONE, client.reply(id).code());
        assertEquals(2, cluster.node(1).gauge(pid).highWatermark());
    }

    private ErrorCode produce(PartitionId partition, int acks) {
        long id = client.produce(partition, -1, acks, "value");
        cluster.advanceMs(1000);
        return client.reply(id).code();
    }

    private void assertStopped(int broker, String evidence, long logEnd) {
        assertEquals(ErrorCode.NONE, produce(other, ALL));
        LaneNode node = cluster.node(broker);
        assertEquals(List.of(pid), List.copyOf(node.conductor.failedPartitions));
        String report = node.counters.metrics().violations().findFirst().orElseThrow();
        assertTrue(report.contains(evidence), report);
        assertEquals(logEnd, node.log(pid).logEndOffset());
        assertEquals(1, node.log(other).logEndOffset());
    }
}
