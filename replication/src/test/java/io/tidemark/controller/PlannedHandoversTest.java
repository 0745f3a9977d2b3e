package io.tidemark.controller;

import static io.tidemark.controller.Fixtures.broker;
import static io.tidemark.controller.Fixtures.brokers;
import static io.tidemark.controller.PlannedHandovers.FIRST_CHOICE_NS;
import static io.tidemark.controller.PlannedHandovers.REST_NS;
import static io.tidemark.controller.PlannedHandovers.WAIT_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** R14a. B leads, and A is the preferred leader. */
class PlannedHandoversTest {
    private static final Replica A = new Replica(1, 10);
    private static final Replica B = new Replica(2, 20);
    private static final Replica C = new Replica(3, 30);
    private static final UUID TOPIC = new UUID(5, 6);
    private static final PartitionId P0 = new PartitionId(TOPIC, 0);
    private static final PartitionState LED_BY_B = Fixtures.state(B, List.of(A, B, C), List.of());
    private static final long STEP_NS = 5_000_000L;
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long MINUTE_NS = 60 * SECOND_NS;

    private final RecordedControl out = new RecordedControl();
    private final ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);

    /** What the leader replies; null if it is silent. */
    private @Nullable List<Integer> caughtUp = List.of();

    private long nowNs;

    private void start(PartitionState state) {
        out.defersSuccessors = true;
        core.start(ClusterImage.empty("c").toBuilder()
                .brokers(brokers(broker(1, 10, 10), broker(2, 20, 20), broker(3, 30, 30)))
                .topic(new TopicState("t", TOPIC, 1, 3, 2, Durability.REPLICATED))
                .partition(P0, new VersionedState(state, new StateVersion(1, 1, 1)))
                .build());
        core.tick(0);
    }

    /** Returns how often the leader was asked. */
    private int pass(long ns) {
        int asks = 0;
        for (long endNs = nowNs + ns; nowNs < endNs; ) {
            nowNs += STEP_NS;
            core.tick(nowNs);
            List<PartitionState> asked = List.copyOf(out.handovers);
            out.handovers.clear();
            asks += asked.size();
            if (caughtUp != null) {
                asked.forEach(state -> core.onSuccessors(P0, new Successors(state.partitionEpoch(), caughtUp)));
            }
        }
        return asks;
    }

    private void stopLeader() {
        core.onBrokers(brokers(broker(1, 10, 10), broker(2, 20, 20).leaving(), broker(3, 30, 30)));
    }

    private void electPreferred() {
        core.admin(1, new PartitionChanges(PartitionChanges.Kind.ELECT_PREFERRED, List.of()));
    }

    @Test
    void shouldWaitForAStoppingLeaderForAsLongAsItReplies() {
        start(LED_BY_B);
        stopLeader();
        pass(5 * WAIT_NS);
        assertEquals(List.of(), out.writes);
        assertTrue(core.isBusy());

        caughtUp = List.of(1, 3);
        pass(SECOND_NS);
        assertEquals(A, out.lastState().leader());
        assertFalse(core.isBusy());
    }

    @Test
    void shouldElectAnotherMemberIfTheFirstDoesNotCatchUp() {
        start(LED_BY_B);
        caughtUp = List.of(3);
        stopLeader();
        pass(FIRST_CHOICE_NS);
        assertEquals(List.of(), out.writes);

        pass(FIRST_CHOICE_NS);
        assertEquals(List.of(C, A), out.lastState().isr());
        assertEquals(C, out.lastState().leader());
    }

    @Test
    void shouldNotWaitForALeaderThatHasDied() {
        start(LED_BY_B);
        stopLeader();
        core.onProcessDead(B, List.of(A, C));

        assertEquals(A, out.lastState().leader());
    }

    @Test
    void shouldIgnoreAReplyAboutAnEarlierState() {
        start(LED_BY_B.withIsr(LED_BY_B.isr(), List.of()));
        electPreferred();
        core.onSuccessors(P0, Successors.all(LED_BY_B));

        assertEquals(List.of(), out.writes);
    }

    @Test
    void shouldRejectARequestWhoseLeaderDoesNotCatchUp() {
        start(LED_BY_B);
        caughtUp = List.of(3);
        electPreferred();
        pass(WAIT_NS + SECOND_NS);

        assertEquals(List.of(), out.writes);
        PartitionResult rejected = new PartitionResult(
                "t",
                0,
                PartitionResult.Outcome.REJECTED,
                "the next leader has not fetched all acknowledged records: partition=t-0, broker=1; nothing was"
                        + " changed; try again when it has caught up");
        assertEquals(new AdminResult.Partitions(List.of(rejected)), out.replies.get(1L));
        assertEquals(0, pass(SECOND_NS));
    }

    @Test
    void shouldReplaceASilentLeaderOnRequest() {
        start(LED_BY_B);
        caughtUp = null;
        electPreferred();
        pass(WAIT_NS);
        assertEquals(List.of(), out.writes);

        pass(SECOND_NS);
        assertEquals(A, out.lastState().leader());
    }

    @Test
    void shouldLeaveAnAutomaticElectionToTheNextCheck() {
        start(LED_BY_B);
        caughtUp = null;
        assertTrue(pass(MINUTE_NS + WAIT_NS + SECOND_NS) > 0);
        assertEquals(0, pass(MINUTE_NS / 2));
        assertEquals(List.of(), out.writes);

        caughtUp = List.of(1);
        pass(MINUTE_NS / 2);
        assertEquals(A, out.lastState().leader());
    }

    @Test
    void shouldRestBetweenTheAttemptsOfAReassignment() {
        start(LED_BY_B.withReplicas(LED_BY_B.assignment(), List.of(1, 3), B));
        pass(WAIT_NS + SECOND_NS);
        assertEquals(0, pass(REST_NS - 2 * SECOND_NS));
        assertFalse(core.isBusy());

        // The second wait is longer than the first.
        pass(2 * SECOND_NS + WAIT_NS);
        assertEquals(List.of(), out.writes);
        caughtUp = List.of(1);
        pass(SECOND_NS);
        assertEquals(A, out.lastState().leader());
        assertEquals(List.of(1, 3), out.lastState().assignment());
    }
}
