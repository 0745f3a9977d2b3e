package io.tidemark.controller;

import static io.tidemark.controller.Fixtures.broker;
import static io.tidemark.controller.Fixtures.brokers;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Preferred leader balancing during a coordination outage. */
class BalanceOutageTest {
    private static final long MINUTE_NS = 60_000_000_000L;
    private static final Replica A = new Replica(1, 10);
    private static final Replica B = new Replica(2, 20);
    private static final Replica C = new Replica(3, 30);
    private static final UUID TOPIC = new UUID(5, 6);
    private static final PartitionId P0 = new PartitionId(TOPIC, 0);
    private static final StateVersion V1 = new StateVersion(1, 1, 1);
    private static final StateVersion V2 = new StateVersion(1, 2, 2);
    private static final PartitionState LED_BY_B = Fixtures.state(B, List.of(A, B, C), List.of());

    private final RecordedControl out = new RecordedControl();
    private final ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);

    private void startAndMove() {
        core.start(ClusterImage.empty("c").toBuilder()
                .brokers(brokers(broker(1, 10, 10), broker(2, 20, 20), broker(3, 30, 30)))
                .topic(new TopicState("t", TOPIC, 1, 3, 2, Durability.REPLICATED))
                .partition(P0, new VersionedState(LED_BY_B, V1))
                .build());
        core.tick(0);
        core.tick(MINUTE_NS);
        assertEquals(1, out.writes.size());
        assertEquals(A, out.lastState().leader());
    }

    // CP-11 f: no retry while the outcome is unknown. If the write did not apply, the next check retries from the same
    // version.
    @Test
    void shouldMoveNothingTwiceWhileTheOutcomeIsUnknown() {
        startAndMove();
        core.onWriteUnknown(P0);
        for (int i = 2; i < 20; i++) {
            core.tick(i * MINUTE_NS);
        }
        assertEquals(1, out.writes.size());

        core.onPartitionState(P0, LED_BY_B, V1);
        core.tick(19 * MINUTE_NS + 1);
        assertEquals(1, out.writes.size());
        core.tick(20 * MINUTE_NS);
        assertEquals(2, out.writes.size());
        assertEquals(V1, out.writes.get(1).expected());
    }

    // The move was written after all: it is found, published, and not repeated.
    @Test
    void shouldFindTheMoveThatWasWritten() {
        startAndMove();
        PartitionState moved = out.lastState();
        core.onWriteUnknown(P0);
        core.onPartitionState(P0, moved, V2);
        core.tick(2 * MINUTE_NS);

        assertEquals(1, out.writes.size());
        assertEquals(moved, core.partition(P0).orElseThrow().state());
    }

    // The preferred leader died meanwhile: the move is not tried again, and the leader that is there stays.
    @Test
    void shouldForgetTheMoveWhenItsTargetDied() {
        startAndMove();
        core.onWriteUnknown(P0);
        core.onBrokers(brokers(broker(2, 20, 20), broker(3, 30, 30)));
        core.onPartitionState(P0, LED_BY_B, V1);
        core.tick(2 * MINUTE_NS);
        core.tick(3 * MINUTE_NS);

        assertEquals(1, out.writes.size());
        assertTrue(
                LeaderSelector.isAlive(core.partition(P0).orElseThrow().state().leader(), brokers(broker(2, 20, 20))));
    }
}
