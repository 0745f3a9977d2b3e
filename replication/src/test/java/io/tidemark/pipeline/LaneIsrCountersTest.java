package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each ISR change counts once, on the broker that leads after it, whoever has written it. */
class LaneIsrCountersTest extends LaneFixture {
    @Test
    void shouldCountAFollowerThatTakesItselfOut() {
        PartitionId pid = three();
        cluster.node(3).stop();

        cluster.publish(pid, cluster.state(pid).withoutFollower(replica(3)));
        cluster.run();

        assertEquals(List.of(1L, 0L, 0L), counts("isr.shrinks"));
        assertEquals(List.of(0L, 0L, 0L), counts("isr.grows"));
    }

    @Test
    void shouldCountALeaderThatAFailoverRemovesAndThatRejoins() {
        PartitionId pid = three();

        cluster.elect(pid, 2, 2, 3);
        cluster.advanceMs(500);

        assertEquals(List.of(0L, 1L, 0L), counts("isr.shrinks"));
        assertEquals(List.of(0L, 1L, 0L), counts("isr.grows"));
    }

    @Test
    void shouldNotCountAnElectionThatKeepsTheIsr() {
        PartitionId pid = three();

        cluster.elect(pid, 2, 1, 2, 3);

        assertEquals(List.of(0L, 0L, 0L), counts("isr.shrinks"));
        assertEquals(List.of(0L, 0L, 0L), counts("isr.grows"));
    }

    @Test
    void shouldNotCountAReplicaThatAReassignmentRemoves() {
        PartitionId pid = three();

        cluster.publish(pid, cluster.state(pid).withReplicas(List.of(1, 2), List.of(), replica(1)));
        cluster.run();

        assertEquals(2, cluster.state(pid).isr().size());
        assertEquals(List.of(0L, 0L, 0L), counts("isr.shrinks"));
    }

    @Test
    void shouldCountBothSidesOfAChangeThatKeepsTheSize() {
        PartitionId pid = three();
        // The leader would add the removed members again, because they lack no record.
        cluster.commitProposals = false;
        PartitionState withoutThird = cluster.state(pid).withIsr(List.of(replica(1), replica(2)), List.of());

        cluster.publish(pid, withoutThird);
        cluster.publish(pid, withoutThird.withIsr(List.of(replica(1), replica(3)), List.of()));
        cluster.run();

        assertEquals(List.of(2L, 0L, 0L), counts("isr.shrinks"));
        assertEquals(List.of(1L, 0L, 0L), counts("isr.grows"));
    }

    private Replica replica(int broker) {
        return cluster.node(broker).self();
    }

    /** Returns the counter of brokers 1 to 3. */
    private List<Long> counts(String name) {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(broker -> cluster.node(broker).counters.snapshot().get(name))
                .toList();
    }
}
