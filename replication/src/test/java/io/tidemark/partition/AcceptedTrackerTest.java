package io.tidemark.partition;

import static io.tidemark.partition.ReplicaStorage.WRITABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** R14b. A leads an epoch that starts at offset 5, with a high watermark of 3. */
class AcceptedTrackerTest {
    private static final Replica A = new Replica(1, 1);
    private static final Replica B = new Replica(2, 1);
    private static final PartitionState IN_SYNC =
            PartitionState.initial(List.of(1, 2), List.of(A, B), 2, Durability.REPLICATED, 1);
    private static final PartitionState ALONE = IN_SYNC.withIsr(List.of(A), List.of(B));
    private static final PartitionState LISTED = ALONE.withAccepted(new AcceptedRecords(0, List.of(2)), 2);

    private final RecordedDecisions out = new RecordedDecisions();
    private final PartitionLeader leader =
            new PartitionLeader(new PartitionId(new UUID(1, 2), 0), A, new LagLimit(1_000_000_000, 1000), out);

    private void begin(PartitionState state, boolean isEmbedded) {
        out.isEmbedded = isEmbedded;
        leader.onBrokers(List.of(A, B), 0);
        leader.begin(state, 0, 5, 3, 0);
    }

    @Test
    void shouldClearTheListAndKeepTheOffsetWithAnExternalStore() {
        begin(LISTED, false);

        assertFalse(leader.mustListElr());
        assertEquals(new AcceptedRecords(5, List.of()), out.last().accepted());
        assertEquals(new AcceptedRecords(5, List.of(2)), leader.acceptedRecords());
    }

    @Test
    void shouldListTheElrBeforeTheFirstAcknowledgementWithAnEmbeddedStore() {
        begin(ALONE, true);
        assertEquals(List.of(), out.proposals);

        leader.onAcksLeaderRejected(0);
        assertTrue(leader.mustListElr());
        leader.onStateCommitted(out.last(), 0);

        assertEquals(List.of(LISTED), out.proposals);
        assertFalse(leader.mustListElr());
    }

    @Test
    void shouldListAFollowerInTheWriteThatRemovesIt() {
        begin(IN_SYNC, true);
        leader.onAcceptedEarly(5);

        leader.onBrokers(List.of(A), 0);

        assertEquals(List.of(ALONE.withAccepted(new AcceptedRecords(5, List.of(2)), 1)), out.proposals);
        assertFalse(leader.mustListElr());
    }

    @Test
    void shouldRejectWhileARemovalWithoutTheListIsInFlight() {
        begin(IN_SYNC, true);

        leader.onBrokers(List.of(A), 0);

        assertEquals(List.of(ALONE), out.proposals);
        assertTrue(leader.mustListElr());
    }

    @Test
    void shouldKeepAnEarlierListUntilTheFollowerJoins() {
        begin(LISTED, true);
        assertEquals(List.of(), out.proposals);

        assertEquals(FetchCheck.OK, leader.onFollowerFetch(2, 1, 0, 5, WRITABLE, 0));

        assertEquals(List.of(A, B), out.last().isr());
        assertEquals(List.of(), out.last().accepted().behind());
    }
}
