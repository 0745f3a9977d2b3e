package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A lane keeps serving while a slow disk works through many logs. */
class LaneSlowDiskTest extends LaneFixture {
    private static final int PARTITIONS = 5;

    // Broker 2 has a diverged tail in every partition, and each truncation takes 200 ms.
    @Test
    void shouldEndTheDutyCycleAfterASlowTruncation() {
        List<PartitionId> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> cluster.create(number, 1, 1, 2))
                .toList();
        cluster.advanceMs(1000);
        LaneNode follower = cluster.node(2);
        LaneClient stray = connect(2);
        for (PartitionId pid : partitions) {
            client.produce(pid, -1, ALL, "common");
            cluster.run();
            cluster.states.put(pid, cluster.electing(pid, 2, 2));
            follower.apply(pid, cluster.state(pid));
            cluster.run();
            stray.produce(pid, -1, LEADER, "tail");
            cluster.run();
        }
        LongSupplier truncations = () -> follower.counters.snapshot().get("log.truncations");
        cluster.busyNs = () -> truncations.getAsLong() * 200_000_000L;
        for (PartitionId pid : partitions) {
            cluster.states.put(
                    pid, cluster.state(pid).withUncleanLeader(cluster.node(1).self()));
            cluster.node(1).apply(pid, cluster.state(pid));
            follower.apply(pid, cluster.state(pid));
        }

        long mostInACycle = 0;
        for (int cycle = 0; cycle < 100; cycle++) {
            long before = truncations.getAsLong();
            cluster.node(1).step();
            follower.step();
            mostInACycle = Math.max(mostInACycle, truncations.getAsLong() - before);
        }

        assertEquals(1, mostInACycle);
        assertEquals(PARTITIONS, truncations.getAsLong());
    }
}
