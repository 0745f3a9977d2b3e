package io.tidemark.partition;

import static io.tidemark.partition.HandoverPause.LINGER_NS;
import static io.tidemark.partition.ReplicaStorage.WRITABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** R14a. A leads an epoch that starts at offset 5, with a high watermark of 3. */
class HandoverPauseTest {
    private static final Replica A = new Replica(1, 1);
    private static final Replica B = new Replica(2, 1);
    private static final Replica C = new Replica(3, 1);
    private static final PartitionState STATE =
            PartitionState.initial(List.of(1, 2, 3), List.of(A, B, C), 2, Durability.REPLICATED, 1);

    private final RecordedDecisions out = new RecordedDecisions();
    private final PartitionLeader leader =
            new PartitionLeader(new PartitionId(new UUID(1, 2), 0), A, new LagLimit(60 * LINGER_NS, 1000), out);

    @BeforeEach
    void begin() {
        leader.onBrokers(List.of(A, B, C), 0);
        leader.begin(STATE, 0, 5, 3, 0);
    }

    private void fetch(Replica follower, long offset) {
        assertEquals(FetchCheck.OK, leader.onFollowerFetch(follower.broker(), 1, 0, offset, WRITABLE, 0));
    }

    private void acceptEarly(long endOffset) {
        leader.onLogEnd(endOffset, 0, 0);
        leader.onAcceptedEarly(endOffset);
    }

    @Test
    void shouldNameTheFollowersThatHaveTheRecordsOfEarlierLeaders() {
        fetch(B, 4);
        fetch(C, 5);

        assertEquals(new Successors(0, List.of(3)), leader.prepareHandover(0));
    }

    @Test
    void shouldWaitOnlyForRecordsThatWereAcceptedEarlyBeforeThePause() {
        acceptEarly(8);
        leader.onLogEnd(9, 0, 0);
        fetch(B, 7);
        assertEquals(List.of(), leader.prepareHandover(0).brokers());
        assertEquals(1, leader.unreplicatedAt(2));

        acceptEarly(12);
        fetch(B, 8);

        assertEquals(List.of(2), leader.prepareHandover(0).brokers());
        assertEquals(0, leader.unreplicatedAt(2));
    }

    @Test
    void shouldEndAnExpiredPauseOnlyUnderALaterState() {
        leader.prepareHandover(0);
        leader.tick(LINGER_NS - 1);
        assertEquals(List.of(), out.proposals);

        leader.tick(LINGER_NS);
        assertEquals(List.of(STATE.withIsr(STATE.isr(), List.of())), out.proposals);
        leader.tick(10 * LINGER_NS);
        assertTrue(leader.isHandingOver());

        leader.onStateCommitted(out.last(), 10 * LINGER_NS);
        assertFalse(leader.isHandingOver());
        assertEquals(1, out.proposals.size());
    }

    @Test
    void shouldKeepThePauseAcrossAnIsrChange() {
        leader.prepareHandover(0);
        leader.onStateCommitted(STATE.withIsr(List.of(A, B), List.of()), 1);
        assertTrue(leader.isHandingOver());

        leader.tick(LINGER_NS);
        assertFalse(leader.isHandingOver());
        assertEquals(List.of(), out.proposals);
    }

    // R12a
    @Test
    void shouldPauseWhileItWritesItsOwnSuccessor() {
        fetch(B, 5);
        leader.onDiskFull(true, 0);
        assertEquals(B, out.last().leader());
        assertTrue(leader.isHandingOver());

        leader.onIsrProposalFailed(out.last(), 0);
        assertFalse(leader.isHandingOver());
    }
}
