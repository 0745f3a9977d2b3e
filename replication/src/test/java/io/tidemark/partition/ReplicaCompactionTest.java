package io.tidemark.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class ReplicaCompactionTest {
    private static final RecordLoss LOSS = new RecordLoss(3, -1);

    private final ReplicaCompaction replica = new ReplicaCompaction();

    @Test
    void shouldLetANewReplicaCatchUpBelowTheLimit() {
        assertTrue(replica.onReply(50, 100, 0, 0));
        assertTrue(replica.onReply(50, 100, 0, 20));
        assertTrue(replica.onReply(0, 100, 0, 30));
        assertEquals(50, replica.tombstoneLimit());
    }

    @Test
    void shouldRejectALogThatTheLimitHasPassed() {
        assertTrue(replica.onReply(20, 100, 0, 20));
        assertFalse(replica.onReply(21, 100, 0, 20));
    }

    @Test
    void shouldRejectACatchUpThatALossInterrupted() {
        assertTrue(replica.onReply(50, 100, 0, 0));
        assertTrue(replica.onLoss(RecordLoss.NONE, 0, 20));
        assertFalse(replica.onLoss(LOSS, 0, 20));
        assertEquals(20, replica.tombstoneLimit());
    }

    @Test
    void shouldApplyALossOnlyToEarlierRecords() {
        assertTrue(replica.canTruncate(0));
        assertTrue(replica.onLoss(LOSS, 0, 20));
        assertTrue(replica.onReply(0, 100, 0, 20));
        assertTrue(replica.onLoss(LOSS, 0, 30));
        assertFalse(replica.canTruncate(2));
        assertTrue(replica.canTruncate(3));
    }
}
