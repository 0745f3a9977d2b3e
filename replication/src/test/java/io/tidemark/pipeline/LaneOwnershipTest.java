package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.state.PartitionRole;
import io.tidemark.wire.ErrorCode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Stale leaders and delayed role changes. */
class LaneOwnershipTest extends LaneFixture {
    private PartitionId pid;

    @BeforeEach
    void create() {
        pid = three();
    }

    /** Sends the election to every broker except the old leader. */
    private void electWithoutNotifyingLeader() {
        PartitionState next = cluster.electing(pid, 2, 2, 3);
        cluster.states.put(pid, next);
        cluster.node(2).apply(pid, next);
        cluster.node(3).apply(pid, next);
        cluster.run();
    }

    // R=3, minIsr=2: the old leader is isolated from coordination but still reachable by clients.
    @Test
    @DisplayName("CO-14: shouldAcknowledgeNothingAfterItsLeaseAndNothingThatOthersLack")
    void shouldAcknowledgeNothingAfterItsLeaseAndNothingThatOthersLack() {
        electWithoutNotifyingLeader();
        long waiting = client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertFalse(client.isReplied(waiting));
        cluster.node(1).leaseValid = false;
        long one = client.produce(pid, -1, LEADER, "b");
        long all = client.produce(pid, -1, ALL, "c");
        cluster.run();
        assertEquals(ErrorCode.COORDINATION_LOST, client.reply(one).code());
        assertEquals(ErrorCode.COORDINATION_LOST, client.reply(all).code());
        assertFalse(client.isReplied(waiting));
        cluster.node(1).proxy().fence();
        cluster.run();
        assertEquals(ErrorCode.COORDINATION_LOST, client.reply(waiting).code());
        assertEquals(0, cluster.node(2).log(pid).logEndOffset());
    }

    // A full ring rejects the new state. A retry applies it completely, and a duplicate has no effect.
    @Test
    @DisplayName("CO-13: shouldKeepTheOldEpochOrTakeTheNewOneWhole")
    void shouldKeepTheOldEpochOrTakeTheNewOneWhole() {
        LaneNode node = cluster.node(1);
        PartitionState next = cluster.electing(pid, 2, 2, 1);
        for (int i = 0; i < LaneLimits.RING_SIZE; i++) {
            node.proxy().peerDead(9, 1);
        }
        PartitionAssignment assignment = new PartitionAssignment(pid, next, null, node.self());
        assertFalse(node.proxy().applyState(assignment));
        cluster.run();
        assertEquals(PartitionRole.LEADER, node.gauge(pid).role());
        long before = client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(before).code());

        cluster.publish(pid, next);
        cluster.run();
        cluster.publish(pid, next);
        cluster.run();
        assertEquals(PartitionRole.FOLLOWER, node.gauge(pid).role());
        LaneClient other = connect(2);
        long after = other.produce(pid, -1, ALL, "b");
        cluster.advanceMs(1000);
        assertEquals(ErrorCode.NONE, other.reply(after).code());
        assertEquals(2, node.log(pid).logEndOffset());
    }
}
