package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A leader that opens its log after a follower has left. */
class LaneDepartureTest extends LaneFixture {
    @Test
    void shouldRemoveAMemberThatLeftBeforeTheEpochBegan() {
        List<Replica> isr = cluster.nodes.stream().map(LaneNode::self).toList();
        cluster.run();
        cluster.node(3).stop();
        cluster.publishBrokers();
        cluster.run();

        PartitionId pid = new PartitionId(new UUID(7, 77), 0);
        cluster.publish(pid, PartitionState.initial(List.of(1, 2, 3), isr, 2, Durability.REPLICATED, 1));
        cluster.run();

        assertEquals(isr.subList(0, 2), cluster.state(pid).isr());
    }
}
