package io.tidemark.controller;

import static io.tidemark.controller.Fixtures.brokers;
import static io.tidemark.controller.Fixtures.state;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.Replica;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Every broker has restarted: its incarnation is one above that of its entry. */
final class LogComparisonTest {
    private static final Replica A = new Replica(1, 10);
    private static final Replica B = new Replica(2, 20);
    private static final Replica C = new Replica(3, 30);
    private static final PartitionState ALL = state(A, List.of(A, B, C), List.of(), Durability.FSYNCED);
    private static final PartitionState WITHOUT_C = state(A, List.of(A), List.of(B), Durability.FSYNCED);

    private final Map<Replica, LogEnd> ends = new HashMap<>();

    @Test
    void shouldElectTheLongestFsyncedMemberOnceAllHaveReported() {
        BrokerRegistration[] all = {rebooted(A, 5), rebooted(B, 9), rebooted(C, 9)};
        assertTrue(LeaderSelector.afterBrokerChange(ALL, brokers(all)).isEmpty());
        assertTrue(compare(ALL, all[0], all[1]).withoutLoss().isEmpty());

        PartitionState next = compare(ALL, all).withoutLoss().orElseThrow();

        assertEquals(List.of(new Replica(2, 21)), next.isr());
        assertEquals(List.of(A, C), next.elr());
        assertEquals(RecordLoss.NONE, next.loss());
        PartitionState replicated = state(A, List.of(A, B, C), List.of());
        assertTrue(compare(replicated, all).withoutLoss().isEmpty());
        ends.remove(new Replica(3, 31));
        assertTrue(compare(ALL, all).withoutLoss().isEmpty());
    }

    @Test
    void shouldNotElectAReplicaThatMayHaveLostFsyncedRecords() {
        BrokerRegistration failed = restarted(A, 11, 0, 9);
        assertTrue(compare(WITHOUT_C, failed).withoutLoss().isEmpty());
        assertTrue(compare(WITHOUT_C, failed, restarted(B, 20, 21, 9))
                .withoutLoss()
                .isEmpty());
        assertEquals(
                new Replica(2, 21),
                compare(WITHOUT_C, failed, rebooted(B, 5))
                        .withoutLoss()
                        .orElseThrow()
                        .leader());
    }

    // A replica outside the ISR can have an uncommitted batch of a later epoch in place of committed ones.
    @Test
    void shouldPreferAnFsyncedMemberInAnUncleanElection() {
        PartitionState next = LeaderSelector.unclean(WITHOUT_C, brokers(rebooted(B, 5), rebooted(C, 9)), ends)
                .orElseThrow();

        assertEquals(new Replica(2, 21), next.leader());
        assertFalse(next.loss().isNone());
    }

    @Test
    void shouldWaitForEveryReplicaOnlyIfAMemberIsACopy() {
        assertTrue(compare(WITHOUT_C, rebooted(A, 5), rebooted(B, 5)).isComplete());
        BrokerRegistration copy = restarted(A, 10, 11, 5);
        assertFalse(compare(WITHOUT_C, copy, rebooted(B, 5)).isComplete());
        assertTrue(compare(WITHOUT_C, copy, rebooted(B, 5), rebooted(C, 9)).isComplete());
    }

    @Test
    void shouldLeaveItToAnOperatorIfABetterDirectoryMayExist() {
        BrokerRegistration snapshot = restarted(B, 20, 21, 5);
        BrokerRegistration third = rebooted(C, 7);
        assertTrue(compare(WITHOUT_C, restarted(A, 11, 11, 7), snapshot, third).areOnlyTailsLost());
        assertFalse(compare(WITHOUT_C, restarted(A, 11, 11, 8), snapshot, third).areOnlyTailsLost());
        assertFalse(compare(WITHOUT_C, restarted(A, 11, 0, 0), snapshot, third).areOnlyTailsLost());
    }

    @Test
    void shouldElectTheLongestMemberOfAnyMajority() {
        BrokerRegistration[] all = {rebooted(A, 5), rebooted(B, 9), rebooted(C, 7)};
        assertEquals(2, leaderByMajority(ALL, all[0], all[1]));
        assertEquals(3, leaderByMajority(ALL, all[0], all[2]));
        assertEquals(-1, leaderByMajority(ALL, all[1]));
        assertEquals(-1, leaderByMajority(state(A, List.of(A, B, C), List.of()), all));
        assertEquals(-1, leaderByMajority(state(A, List.of(A, B, C), List.of(), Durability.FSYNCING), all));

        PartitionState next = compare(ALL, all[1], all[2]).byMajority().orElseThrow();

        assertEquals(List.of(A, C), next.elr());
        assertEquals(RecordLoss.NONE, next.loss());
    }

    @Test
    void shouldCountAFormerMemberButNeverElectIt() {
        assertEquals(2, leaderByMajority(WITHOUT_C, rebooted(B, 5), rebooted(C, 9)));
        assertEquals(2, leaderByMajority(WITHOUT_C, rebooted(B, 5), rebooted(C, 0)));
    }

    @Test
    void shouldNotCountANewCorruptOrUnreportedLog() {
        assertEquals(-1, leaderByMajority(ALL, rebooted(B, 5), restarted(C, 31, 0, 0)));
        assertEquals(-1, leaderByMajority(WITHOUT_C, rebooted(B, 5), restarted(C, 31, 0, 0)));
        BrokerRegistration[] both = {rebooted(B, 5), rebooted(C, 5)};
        ends.put(new Replica(3, 31), LogEnd.CORRUPT);
        assertEquals(-1, leaderByMajority(ALL, both));
        ends.remove(new Replica(3, 31));
        assertEquals(-1, leaderByMajority(ALL, both));
    }

    @Test
    void shouldNotSettleForAMajorityOnEvidenceOfARestore() {
        BrokerRegistration[] withCopy = {restarted(A, 10, 11, 5), rebooted(B, 5), rebooted(C, 5)};
        assertEquals(-1, leaderByMajority(WITHOUT_C, withCopy));

        BrokerRegistration[] both = {rebooted(B, 5), rebooted(C, 9)};
        ends.put(new Replica(3, 31), new LogEnd(4, 9, 5));
        assertEquals(2, leaderByMajority(WITHOUT_C, both));
        ends.put(new Replica(3, 31), new LogEnd(4, 9, 6));
        assertEquals(-1, leaderByMajority(WITHOUT_C, both));
    }

    @Test
    void shouldIgnoreAHighWatermarkFromBeforeADeclaredLoss() {
        PartitionState afterLoss = WITHOUT_C.withUncleanLeader(A).withIsr(List.of(A, B), List.of());
        BrokerRegistration[] both = {rebooted(B, 5), rebooted(C, 9)};
        ends.put(new Replica(3, 31), new LogEnd(afterLoss.leaderEpoch() - 1, 9, 9));

        assertEquals(2, leaderByMajority(afterLoss, both));
    }

    @Test
    void shouldNeverElectOrCompareALostEntry() {
        PartitionState lost = ALL.withIsr(List.of(A), List.of()).withLostReplica(A.broker());
        BrokerRegistration restored = restarted(A, 1, 5, 9);
        BrokerRegistration[] all = {restored, rebooted(B, 9), rebooted(C, 9)};

        assertTrue(LeaderSelector.needsUncleanElection(lost, brokers(all)));
        assertTrue(compare(lost, all).withoutLoss().isEmpty());
        assertEquals(-1, leaderByMajority(lost, all));
        assertFalse(compare(lost, all).areOnlyTailsLost());
    }

    private int leaderByMajority(PartitionState state, BrokerRegistration... registered) {
        return compare(state, registered)
                .byMajority()
                .map(next -> next.leader().broker())
                .orElse(-1);
    }

    private BrokerRegistration rebooted(Replica entry, long end) {
        return restarted(entry, entry.incarnation(), 0, end);
    }

    private BrokerRegistration restarted(Replica entry, long storedSince, long copiedAt, long end) {
        long next = entry.incarnation() + 1;
        ends.put(new Replica(entry.broker(), next), new LogEnd(4, end));
        return new BrokerRegistration(
                entry.broker(),
                next,
                next,
                storedSince,
                "host",
                7000,
                1,
                "",
                "storage",
                BrokerRegistration.Status.RUNNING,
                1,
                null,
                copiedAt,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
    }

    private LogComparison compare(PartitionState state, BrokerRegistration... registered) {
        return new LogComparison(state, brokers(registered), ends);
    }
}
