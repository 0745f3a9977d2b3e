package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.partition.PartitionId;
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
        cluster.node(2).log(pid).startEpoch(7);

        cluster.elect(pid, 2, 1, 2, 3);

        assertStopped(2, "leaderEpoch=1, logEpoch=7", 2);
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
