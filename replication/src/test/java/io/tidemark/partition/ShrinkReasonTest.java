package io.tidemark.partition;

import static io.tidemark.partition.ReplicaStorage.WRITABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The reason that a leader reports when it removes a follower from the ISR. */
class ShrinkReasonTest {
    private static final long LAG_NS = 10_000_000_000L;
    private static final Replica LEADER = new Replica(1, 1);

    private final RecordedDecisions out = new RecordedDecisions();
    private final PartitionLeader leader =
            new PartitionLeader(new PartitionId(new UUID(1, 2), 0), LEADER, new LagLimit(LAG_NS, 100), out);

    @BeforeEach
    void lead() {
        List<Replica> isr = List.of(LEADER, new Replica(2, 1));
        leader.onBrokers(isr, 0);
        leader.begin(PartitionState.initial(List.of(1, 2), isr, 1, Durability.REPLICATED, 1), 0, 0, 0, 0);
        assertEquals(FetchCheck.OK, leader.onFollowerFetch(2, 1, 0, 0, WRITABLE, 0));
    }

    @Test
    void shouldReportLagInTime() {
        leader.onLogEnd(1, 0, 0);
        leader.tick(LAG_NS + 1);
        assertEquals(Map.of(2, "has lagged for 10 s"), out.shrinkReasons);
    }

    @Test
    void shouldReportLagInRecords() {
        leader.onLogEnd(101, 0, 0);
        leader.tick(LAG_NS / 2);
        assertEquals(Map.of(2, "lags by more than 100 records"), out.shrinkReasons);
    }

    @Test
    void shouldReportAFailedProbe() {
        leader.onPeerDead(2, 1, 0);
        assertEquals(Map.of(2, "is unreachable"), out.shrinkReasons);
    }

    @Test
    void shouldReportAnExpiredRegistration() {
        leader.onBrokers(List.of(LEADER), 0);
        assertEquals(Map.of(2, "is no longer registered"), out.shrinkReasons);
    }

    @Test
    void shouldReportARestart() {
        leader.onBrokers(List.of(LEADER, new Replica(2, 2)), 0);
        assertEquals(Map.of(2, "has a new incarnation"), out.shrinkReasons);
    }
}
