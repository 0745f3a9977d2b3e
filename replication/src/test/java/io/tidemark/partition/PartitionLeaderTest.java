package io.tidemark.partition;

import static io.tidemark.partition.ReplicaStorage.WRITABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Commits, fetch validation and ISR proposals. */
class PartitionLeaderTest {
    private static final long LAG = 10_000_000_000L;
    private static final long MS = 1_000_000L;
    private static final Replica A = new Replica(1, 10);
    private static final Replica B = new Replica(2, 20);
    private static final Replica C = new Replica(3, 30);
    private static final int EPOCH = 4;

    private final RecordedDecisions out = new RecordedDecisions();
    private final PartitionLeader leader =
            new PartitionLeader(new PartitionId(new UUID(1, 2), 0), A, new LagLimit(LAG, LagLimit.NO_LIMIT), out);

    private static PartitionState state(List<Replica> isr, List<Replica> elr) {
        return state(isr, elr, Durability.REPLICATED);
    }

    private static PartitionState fsynced(List<Replica> isr) {
        return state(isr, List.of(), Durability.FSYNCED);
    }

    private static PartitionState state(List<Replica> isr, List<Replica> elr, Durability durability) {
        return new PartitionState(
                List.of(1, 2, 3),
                List.of(),
                List.of(),
                A,
                EPOCH,
                8,
                isr,
                elr,
                2,
                durability,
                1,
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);
    }

    @BeforeEach
    void registerAll() {
        leader.onBrokers(List.of(A, B, C), 0);
    }

    // R=3, minIsr=2, all in sync: the slowest member decides.
    @Test
    void shouldCommitWhatAllMembersHave() {
        leader.begin(state(List.of(A, B, C), List.of()), 0, 0, 0, 0);
        leader.onLogEnd(10, 0, 0);
        fetch(B, 10, 1);
        assertEquals(0, leader.highWatermark());

        fetch(C, 7, 2);

        assertEquals(7, leader.highWatermark());
        fetch(C, 10, 3);
        assertEquals(List.of(7L, 10L), out.highWatermarks);
    }

    // A single replica commits by itself, at once.
    @Test
    void shouldCommitAloneWhenAloneAssigned() {
        PartitionState single = PartitionState.initial(List.of(1), List.of(A), 2, Durability.REPLICATED, 1);
        leader.begin(single, 0, 5, 2, 0);
        assertEquals(5, leader.highWatermark());

        leader.onLogEnd(6, 0, 1);

        assertEquals(List.of(5L, 6L), out.highWatermarks);
        assertTrue(leader.state().hasMinIsr());
    }

    // FSYNCED: the leader's log counts only up to its flushed offset.
    @Test
    void shouldCountOnlyFsyncedRecordsIfTheTopicRequiresIt() {
        leader.begin(fsynced(List.of(A, B, C)), 0, 5, 0, 0);
        leader.onLogEnd(10, 0, 0);
        fetch(B, 10, 1);
        fetch(C, 9, 2);
        assertEquals(0, leader.highWatermark());

        leader.onFlushed(5);
        assertEquals(5, leader.highWatermark());
        leader.onFlushed(4);
        assertEquals(5, leader.highWatermark());
        leader.onFlushed(9);
        assertEquals(9, leader.highWatermark());
        leader.onFlushed(10);
        assertEquals(9, leader.highWatermark());
        fetch(C, 10, 3);

        assertEquals(List.of(5L, 9L, 10L), out.highWatermarks);
    }

    // FSYNCED: clients get the end offset once it is fsynced, without a further append.
    @Test
    void shouldShowNoEndBeforeTheEpochsStartIsFsynced() {
        PartitionState single = PartitionState.initial(List.of(1), List.of(A), 1, Durability.FSYNCED, 1);
        leader.begin(single, 0, 5, 2, 0);
        assertEquals(2, leader.highWatermark());
        assertEquals(PartitionLeader.NO_OFFSET, leader.endOffsetForClients());

        leader.onFlushed(5);

        assertEquals(5, leader.endOffsetForClients());
    }

    @Test
    void shouldNotWaitForTheDiskWhereACopyIsEnough() {
        leader.begin(state(List.of(A, B), List.of()), 0, 5, 0, 0);
        fetch(B, 5, 1);
        assertEquals(5, leader.highWatermark());
    }

    // RP-10: R=3, minIsr=2, ISR of one: nothing commits, and acks ALL is rejected.
    @Test
    void shouldNotCommitBelowMinimum() {
        leader.begin(state(List.of(A), List.of(B, C)), 0, 5, 3, 0);
        leader.onLogEnd(9, 0, 1);
        fetch(C, 2, 2);

        assertEquals(3, leader.highWatermark());
        assertFalse(leader.state().hasMinIsr());
        assertTrue(out.highWatermarks.isEmpty());
    }

    // RP-10: growth to the minimum empties the ELR, and only the stored record lets the watermark move.
    @Test
    void shouldMoveOnlyWhenGrowthToMinimumIsStored() {
        leader.begin(state(List.of(A), List.of(B, C)), 0, 5, 3, 0);
        fetch(B, 5, 1);
        assertEquals(List.of(A, B), out.last().isr());
        assertEquals(List.of(), out.last().elr());
        assertEquals(3, leader.highWatermark());

        leader.onStateCommitted(out.last(), 2);

        assertEquals(5, leader.highWatermark());
        assertTrue(leader.state().hasMinIsr());
    }

    // RP-10: members that leave below the minimum stay eligible, in the same write.
    @Test
    void shouldMoveMembersToElrWhenIsrFallsBelowMinimum() {
        leader.begin(state(List.of(A, B), List.of()), 0, 5, 3, 0);

        leader.onPeerDead(2, 20, 1);

        assertEquals(List.of(A), out.last().isr());
        assertEquals(List.of(B), out.last().elr());
        leader.onStateCommitted(out.last(), 2);
        assertFalse(leader.state().hasMinIsr());
    }

    // I-17: after an unclean election the first proposal stores the epoch's start as the loss offset, once.
    @Test
    void shouldStoreTheLossOffset() {
        PartitionState lost = state(List.of(A, C), List.of()).withUncleanLeader(A);
        leader.begin(lost, 0, 70, 60, 0);
        assertEquals(new RecordLoss(EPOCH + 1, 70), out.last().loss());
        assertEquals(List.of(A), out.last().isr());
        leader.onIsrProposalFailed(out.last(), 1);
        leader.onLogEnd(90, 0, 2);
        leader.tick(LAG);
        assertEquals(2, out.proposals.size());
        assertEquals(new RecordLoss(EPOCH + 1, 70), out.last().loss());

        leader.onStateCommitted(out.last(), LAG + 1);
        leader.tick(2 * LAG);

        assertEquals(2, out.proposals.size());
        assertEquals(FetchCheck.OK, leader.onFollowerFetch(2, 20, EPOCH + 1, 90, WRITABLE, 2 * LAG + 1));
        assertEquals(List.of(A, B), out.last().isr());
        assertEquals(new RecordLoss(EPOCH + 1, 70), out.last().loss());
    }

    // RP-14: a new leader's high watermark may be below what clients have already seen.
    @Test
    void shouldShowNoEndOffsetBelowEpochStart() {
        leader.begin(state(List.of(A, B), List.of()), 0, 100, 90, 0);
        assertEquals(PartitionLeader.NO_OFFSET, leader.endOffsetForClients());
        fetch(B, 95, 1);
        assertEquals(95, leader.highWatermark());
        assertEquals(PartitionLeader.NO_OFFSET, leader.endOffsetForClients());

        fetch(B, 100, 2);

        assertEquals(100, leader.endOffsetForClients());
        assertEquals(100, leader.epochStartOffset());
    }

    // RP-15: a watermark from a checkpoint is a hint; whatever it says, it ends within the log.
    @Test
    void shouldClampLocalWatermarkToLog() {
        for (long hint : new long[] {1_000_000_000L, -5, 100, Long.MIN_VALUE, Long.MAX_VALUE}) {
            PartitionLeader fresh = new PartitionLeader(
                    new PartitionId(new UUID(1, 2), 0), A, new LagLimit(LAG, LagLimit.NO_LIMIT), out);
            fresh.begin(state(List.of(A, B), List.of()), 200, 300, hint, 0);
            assertTrue(fresh.highWatermark() >= 200 && fresh.highWatermark() <= 300, "hint=" + hint);
        }
    }

    // RP-08: the watermark follows a log start that moves.
    @Test
    void shouldRaiseWatermarkToLogStart() {
        leader.begin(state(List.of(A, B), List.of()), 0, 100, 20, 0);

        leader.onLogEnd(100, 50, 1);

        assertEquals(50, leader.highWatermark());
    }

    // Fencing: other epochs, older incarnations and strangers change nothing.
    @Test
    void shouldCountOnlyFetchesOfThisEpochAndIncarnation() {
        leader.begin(state(List.of(A, B), List.of()), 0, 10, 0, 0);

        assertEquals(FetchCheck.STALE_EPOCH, leader.onFollowerFetch(2, 20, EPOCH - 1, 10, WRITABLE, 1));
        assertEquals(FetchCheck.UNKNOWN_EPOCH, leader.onFollowerFetch(2, 20, EPOCH + 1, 10, WRITABLE, 1));
        assertEquals(FetchCheck.STALE_EPOCH, leader.onFollowerFetch(2, 19, EPOCH, 10, WRITABLE, 1));
        assertEquals(FetchCheck.NOT_REPLICA, leader.onFollowerFetch(9, 1, EPOCH, 10, WRITABLE, 1));
        assertEquals(FetchCheck.NOT_REPLICA, leader.onFollowerFetch(1, 10, EPOCH, 10, WRITABLE, 1));
        assertEquals(FetchCheck.BEYOND_LOG_END, leader.onFollowerFetch(2, 20, EPOCH, 11, WRITABLE, 1));
        assertEquals(0, leader.highWatermark());
        assertTrue(out.proposals.isEmpty());

        assertEquals(FetchCheck.OK, leader.onFollowerFetch(2, 20, EPOCH, 10, WRITABLE, 1));
        assertEquals(10, leader.highWatermark());
    }

    // I-16: the first fetch of the preferred leader arrives after the registration of its successor.
    @Test
    void shouldIgnoreWhetherAnEarlierProcessOfThePreferredLeaderWouldYield() {
        PartitionState state = state(List.of(A, C), List.of());
        leader.begin(state.withReplicas(List.of(2, 1, 3), List.of(), A), 0, 10, 0, 0);
        long before = Fingerprint.of(0, LAG, leader);

        leader.onPreferredChecked(B.incarnation() - 1, true);
        assertEquals(before, Fingerprint.of(0, LAG, leader));

        leader.onPreferredChecked(B.incarnation(), true);
        leader.onFollowerFetch(2, B.incarnation(), leader.state().leaderEpoch(), 10, WRITABLE, 1);
        assertEquals(B, out.last().yieldedBy());
    }

    // I-16: a late confirmation must not excuse the member that delays a read barrier now.
    @Test
    void shouldIgnoreARoundThatAnEarlierProcessConfirms() {
        leader.begin(state(List.of(A, B, C), List.of()), 0, 10, 0, 0);
        fetch(B, 10, 0);
        fetch(C, 10, 0);
        leader.onRoundOverdue(2, 0);
        leader.onRoundOverdue(3, 0);

        leader.onRoundConfirmed(2, B.incarnation() - 1);
        leader.onRoundConfirmed(3, C.incarnation());
        leader.tick(LAG + 1);

        assertEquals(List.of(A, C), out.last().isr());
    }

    // A restarted member commits nothing: its entry is void, and its newer incarnation proves the old one dead.
    @Test
    void shouldNotCountANewerIncarnationAsTheRecordedMember() {
        leader.begin(state(List.of(A, B, C), List.of()), 0, 10, 0, 0);
        fetch(C, 10, 1);

        assertEquals(FetchCheck.OK, leader.onFollowerFetch(2, 21, EPOCH, 10, WRITABLE, 2));

        assertEquals(0, leader.highWatermark());
        assertEquals(List.of(A, C), out.last().isr());
        leader.onStateCommitted(out.last(), 3);
        assertEquals(10, leader.highWatermark());
        assertEquals(FetchCheck.STALE_EPOCH, leader.onFollowerFetch(2, 20, EPOCH, 10, WRITABLE, 4));
    }

    // CP-12: while a shrink is in flight both sets must have a record.
    @Test
    void shouldCountUnionWhileShrinkIsInFlight() {
        leader.begin(state(List.of(A, B, C), List.of()), 0, 10, 0, 0);
        fetch(B, 10, 1);
        leader.onPeerDead(3, 30, 2);
        assertEquals(List.of(A, B), out.last().isr());
        assertEquals(0, leader.highWatermark());

        leader.onStateCommitted(out.last(), 3);

        assertEquals(10, leader.highWatermark());
    }

    // CP-12: while a growth is in flight the joiner is counted already.
    @Test
    void shouldCountJoinerWhileGrowthIsInFlight() {
        leader.begin(state(List.of(A, B), List.of()), 0, 10, 0, 0);
        fetch(C, 10, 1);
        assertEquals(List.of(A, B, C), out.last().isr());
        leader.onLogEnd(20, 0, 2);

        fetch(B, 20, 3);
        assertEquals(10, leader.highWatermark());

        fetch(C, 20, 4);
        assertEquals(20, leader.highWatermark());
    }

    // CP-12: after a lost request or reply, the maximal ISR applies until a newer state arrives.
    @Test
    void shouldKeepOneProposalInFlightUntilTheStateChanges() {
        leader.begin(state(List.of(A, B, C), List.of()), 0, 10, 0, 0);
        leader.onPeerDead(3, 30, 1);
        leader.onPeerDead(2, 20, 2);
        leader.tick(100 * LAG);
        assertEquals(1, out.proposals.size());
        assertTrue(leader.isProposalInFlight());

        leader.onStateCommitted(out.last(), 100 * LAG);

        assertEquals(2, out.proposals.size());
        assertEquals(List.of(A), out.last().isr());
        assertEquals(List.of(B), out.last().elr());
    }

    // CP-12: duplicate replies and states have no effect.
    @Test
    void shouldIgnoreRepeatedReplies() {
        leader.begin(state(List.of(A, B, C), List.of()), 0, 10, 0, 0);
        leader.onPeerDead(3, 30, 1);
        PartitionState landed = out.last();
        leader.onStateCommitted(landed, 2);
        leader.onStateCommitted(landed, 3);
        leader.onIsrProposalFailed(landed, 4);
        leader.onStateCommitted(state(List.of(A, B, C), List.of()), 5);

        assertEquals(landed, leader.state());
        assertFalse(leader.isProposalInFlight());
        assertEquals(1, out.proposals.size());
        fetch(C, 10, 6);
        assertEquals(2, out.proposals.size());
    }

    // CP-12: another write won: its state ends the proposal, which can never be stored.
    @Test
    void shouldAdoptTheStateOfAConflictingWrite() {
        leader.begin(state(List.of(A, B), List.of()), 0, 10, 0, 0);
        fetch(C, 10, 1);
        PartitionState lost = out.last();
        PartitionState won = state(List.of(A, B), List.of())
                .withIsr(List.of(A, B), List.of())
                .withControllerEpoch(2);

        leader.onStateCommitted(won, 2);

        assertEquals(won, leader.state());
        assertEquals(won.partitionEpoch() + 1, out.last().partitionEpoch());
        // The late conflict of the first proposal does not end the second.
        leader.onIsrProposalFailed(lost, 3);
        assertTrue(leader.isProposalInFlight());
    }

    // The partition state is unchanged after the rejection.
    @Test
    void shouldRepeatRejectedProposalAfterAPause() {
        leader.begin(state(List.of(A, B), List.of()), 0, 10, 0, 0);
        fetch(C, 10, MS);
        leader.onIsrProposalFailed(out.last(), 2 * MS);
        assertFalse(leader.isProposalInFlight());
        leader.tick(50 * MS);
        assertEquals(1, out.proposals.size());

        leader.tick(2 * MS + IsrTracker.RETRY_PAUSE_NS);

        assertEquals(2, out.proposals.size());
        assertEquals(out.proposals.get(0), out.proposals.get(1));
    }

    // The append stage was ahead when the epoch began, so its events carry stale log ends.
    @Test
    void shouldIgnoreAStaleLogEnd() {
        leader.begin(state(List.of(A, B), List.of()), 0, 20, 0, 0);
        leader.onLogEnd(15, 0, 1);

        fetch(B, 20, 2);

        assertEquals(20, leader.highWatermark());
    }

    @Test
    void shouldEnterEachEpochOnce() {
        leader.begin(state(List.of(A, B), List.of()), 0, 10, 0, 0);
        PartitionState same = state(List.of(A, B), List.of());
        assertThrows(IllegalStateException.class, () -> leader.begin(same, 0, 10, 0, 1));
        PartitionState other = same.withLeader(B, List.of(A, B), List.of());
        assertThrows(IllegalArgumentException.class, () -> leader.begin(other, 0, 10, 0, 1));
        assertThrows(IllegalArgumentException.class, () -> leader.onStateCommitted(other, 1));
        assertThrows(IllegalArgumentException.class, () -> leader.onLogEnd(10, 11, 1));

        PartitionState again = other.withLeader(A, List.of(A, B), List.of());
        leader.begin(again, 0, 12, leader.highWatermark(), 2);

        assertEquals(12, leader.epochStartOffset());
        assertEquals(FetchCheck.STALE_EPOCH, leader.onFollowerFetch(2, 20, EPOCH, 10, WRITABLE, 3));
    }

    @Test
    void shouldRejectUseBeforeTheFirstEpoch() {
        assertThrows(IllegalStateException.class, () -> leader.tick(0));
        assertThrows(IllegalArgumentException.class, () -> new LagLimit(0, LagLimit.NO_LIMIT));
    }

    @Test
    void shouldNotAllocateForAppendsAndFetches() {
        com.sun.management.ThreadMXBean threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long[] highWatermark = new long[1];
        PartitionLeader steady = new PartitionLeader(
                new PartitionId(new UUID(1, 2), 0), A, new LagLimit(LAG, LagLimit.NO_LIMIT), new LeaderDecisions() {
                    @Override
                    public boolean isIsrFrozen() {
                        return false;
                    }

                    @Override
                    public void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons) {
                        throw new AssertionError("no change is wanted: " + proposed);
                    }

                    @Override
                    public void highWatermarkAdvanced(long offset) {
                        highWatermark[0] = offset;
                    }
                });
        steady.onBrokers(List.of(A, B, C), 0);
        steady.begin(state(List.of(A, B, C), List.of()), 0, 0, 0, 0);
        appendAndFetch(steady, 0, 20_000);
        long before = threads.getThreadAllocatedBytes(Thread.currentThread().getId());

        appendAndFetch(steady, 20_000, 120_000);

        long allocated = threads.getThreadAllocatedBytes(Thread.currentThread().getId()) - before;
        assertEquals(120_000, highWatermark[0]);
        assertTrue(allocated < 100_000, "allocated bytes=" + allocated + " for 100000 records");
    }

    private static void appendAndFetch(PartitionLeader leader, long from, long to) {
        for (long offset = from + 1; offset <= to; offset++) {
            leader.onLogEnd(offset, 0, offset);
            leader.onFollowerFetch(2, 20, EPOCH, offset, WRITABLE, offset);
            leader.onFollowerFetch(3, 30, EPOCH, offset, WRITABLE, offset);
            leader.tick(offset);
        }
    }

    private void fetch(Replica replica, long offset, long nowNs) {
        assertEquals(
                FetchCheck.OK,
                leader.onFollowerFetch(replica.broker(), replica.incarnation(), EPOCH, offset, WRITABLE, nowNs));
    }
}
